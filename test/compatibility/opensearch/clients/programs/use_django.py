"""Checks django-opensearch-dsl, with Django's users as documents."""

import os
import unittest

import django
from django.conf import settings
from django.core.management import call_command

settings.configure(
    INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth", "django_opensearch_dsl"],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
    OPENSEARCH_DSL={"default": {"hosts": os.environ["NODE_URL"]}},
)
django.setup()

# Models can only be imported after the setup.
from django.contrib.auth.models import User
from django_opensearch_dsl import Document
from django_opensearch_dsl.registries import registry


@registry.register_document
class UserDocument(Document):
    class Index:
        name = "users"

    class Django:
        model = User
        fields = ["username", "last_name", "is_staff", "date_joined"]


def family():
    UserDocument._index.refresh()
    users = UserDocument.search().query("match", last_name="wood").to_queryset()
    return sorted(user.username for user in users)


class Users(unittest.TestCase):
    def test_commands_and_signals(self):
        call_command("migrate")
        call_command("opensearch", "index", "create", "--force")
        # bulk_create sends no signals, so only the commands index these users.
        User.objects.bulk_create([User(username="ann", last_name="Wood"), User(username="bob")])
        call_command("opensearch", "document", "index", "--force")
        self.assertEqual(family(), ["ann"])

        User.objects.bulk_create([User(username="cy", last_name="Wood")])
        call_command("opensearch", "document", "index", "--force", "--missing")
        self.assertEqual(family(), ["ann", "cy"])
        versions = [hit.meta.version for hit in UserDocument.search().extra(version=True)]
        self.assertEqual(versions, [1, 1, 1])

        User.objects.create(username="di", last_name="Wood")
        User.objects.get(username="ann").delete()
        self.assertEqual(family(), ["cy", "di"])
        self.assertEqual(UserDocument.search().count(), 3)


unittest.main()
