"""Checks Wagtail's search of pages and documents."""

import os
import unittest

import django
from django.conf import settings
from django.core.management import call_command

APPS = ["django.contrib.contenttypes", "django.contrib.auth", "taggit", "wagtail"]
BACKEND = {"BACKEND": "wagtail.search.backends.opensearch3", "URLS": [os.environ["NODE_URL"]]}
settings.configure(
    INSTALLED_APPS=[*APPS, "wagtail.search", "wagtail.admin", "wagtail.documents"],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
    WAGTAILSEARCH_BACKENDS={"default": BACKEND},
    SECRET_KEY="test",
    STATIC_URL="/static/",
)
django.setup()

# Models can only be imported after the setup.
from wagtail.documents.models import Document
from wagtail.models import Page
from wagtail.search.backends import get_search_backend
from wagtail.search.query import Fuzzy, Phrase

RACING, CARE, CAFE = "Racing broom", "Broom care for beginners", "Café of the owls"


def titles_of(results):
    return [result.title for result in results]


class Search(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        call_command("migrate", verbosity=0)
        call_command("update_index")
        cls.home = Page.objects.get(depth=2)
        for title in [RACING, CARE, CAFE]:
            cls.home.add_child(instance=Page(title=title, live=title != CARE))
        Document.objects.create(title="Rules of the game").tags.add("referee")
        call_command("update_index")
        get_search_backend().refresh_indexes()

    def test_words(self):
        self.assertEqual(titles_of(Page.objects.search("broom")), [RACING, CARE])
        self.assertEqual(titles_of(Page.objects.search("broom")[1:2]), [CARE])
        self.assertEqual(titles_of(Page.objects.search("care broom", operator="and")), [CARE])
        self.assertEqual(Page.objects.search("broom").count(), 2)

    def test_filters_and_order(self):
        self.assertEqual(titles_of(self.home.get_children().live().search("broom")), [RACING])
        ordered = Page.objects.order_by("title").search("broom", order_by_relevance=False)
        self.assertEqual(titles_of(ordered), [CARE, RACING])

    def test_phrase(self):
        self.assertEqual(titles_of(Page.objects.search(Phrase("broom care"))), [CARE])

    def test_fuzzy(self):
        self.assertEqual(titles_of(Page.objects.search(Fuzzy("racign"))), [RACING])

    def test_autocomplete(self):
        self.assertEqual(titles_of(Page.objects.autocomplete("caf")), [CAFE])

    def test_facet(self):
        self.assertEqual(dict(Page.objects.search("broom").facet("depth")), {3: 2})

    def test_documents(self):
        self.assertEqual(titles_of(Document.objects.search("rules")), ["Rules of the game"])

    def test_tags(self):
        self.assertEqual(titles_of(Document.objects.search("referee")), ["Rules of the game"])


unittest.main()
