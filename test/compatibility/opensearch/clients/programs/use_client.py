"""Checks the helpers and the query classes of opensearch-py."""

import os
import unittest
from datetime import datetime, timedelta, timezone

import opensearchpy as api
from opensearchpy import helpers

client = api.connections.create_connection(hosts=[os.environ["NODE_URL"]])
NUMBERS = list(range(2500))


class Helpers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        actions = [{"_index": "numbers", "_id": n, "n": n} for n in NUMBERS]
        helpers.bulk(client, actions[:1000])
        list(helpers.parallel_bulk(client, actions[1000:]))
        client.indices.refresh(index="numbers")

    def scan(self, index, **options):
        return [hit["_source"]["n"] for hit in helpers.scan(client, index=index, **options)]

    def test_scan(self):
        self.assertCountEqual(self.scan("numbers"), NUMBERS)
        self.assertEqual(self.scan("numbers", query={"sort": "n"}, preserve_order=True), NUMBERS)

    def test_reindex(self):
        helpers.reindex(client, "numbers", "numbers-copy")
        client.indices.refresh(index="numbers-copy")
        self.assertCountEqual(self.scan("numbers-copy"), NUMBERS)

    def test_get_source(self):
        self.assertEqual(client.get_source(index="numbers", id="7"), {"n": 7})


class Note(api.Document):
    title = api.Text(analyzer="snowball", fields={"raw": api.Keyword()})
    tags = api.Keyword(multi=True)
    written = api.Date()
    stars = api.Integer()

    class Index:
        name = "notes"


class NoteSearch(api.FacetedSearch):
    index = "notes"
    doc_types = [Note]
    fields = ["title"]
    facets = {
        "tags": api.TermsFacet(field="tags"),
        "days": api.DateHistogramFacet(field="written", calendar_interval="day"),
        "stars": api.RangeFacet(field="stars", ranges=[("few", (None, 2)), ("many", (2, None))]),
    }


def ids_of(hits):
    return sorted(hit.meta.id for hit in hits)


class Documents(unittest.TestCase):
    def setUp(self):
        Note.init()
        self.addCleanup(client.indices.delete, index="notes")
        now = datetime.now(timezone.utc)
        notes = [("Flying brooms", "sport"), ("A broom shop", "trade"), ("Owls", "trade")]
        for at, (title, tag) in enumerate(notes):
            written = now - timedelta(days=2 * at)
            note = Note(_id="abc"[at], title=title, tags=[tag], written=written, stars=at + 1)
            note.save(refresh=True)

    def test_changes(self):
        Note.get("a").update(stars=5)
        Note.get("b").delete()
        self.assertEqual([note and note.stars for note in Note.mget(["a", "b", "c"])], [5, None, 3])

    def test_search(self):
        self.assertEqual(ids_of(Note.search().query("match", title="broom")), ["a", "b"])
        self.assertEqual(ids_of(Note.search().filter("range", written={"gte": "now-1d"})), ["a"])
        self.assertEqual(ids_of(Note.search().scan()), ["a", "b", "c"])

    def test_faceted_search(self):
        found = NoteSearch("broom", {"tags": "sport"}).execute()
        self.assertEqual(ids_of(found), ["a"])
        self.assertEqual(list(found[0].meta.highlight.title), ["Flying <em>brooms</em>"])
        self.assertEqual(list(found.facets.tags), [("sport", 1, True), ("trade", 1, False)])
        self.assertEqual(list(found.facets.stars), [("few", 1, False), ("many", 0, False)])
        self.assertEqual([count for _, count, _ in found.facets.days], [1])

    def test_multi_search(self):
        searches = api.MultiSearch(index="notes")
        for tag in ["sport", "trade"]:
            searches = searches.add(api.Search().filter("term", tags=tag))
        self.assertEqual([ids_of(found) for found in searches.execute()], [["a"], ["b", "c"]])

    def test_delete_by_query(self):
        old = Note.search().filter("range", written={"lt": "now-1d"})
        self.assertEqual(old.delete().deleted, 2)
        client.indices.refresh(index="notes")
        self.assertEqual(ids_of(Note.search()), ["a"])

    def test_point_in_time(self):
        pit = client.create_pit(index="notes", params={"keep_alive": "1m"})["pit_id"]
        Note.get("b").delete(refresh=True)
        search = api.Search().sort("stars").extra(pit={"id": pit}, search_after=[1])
        self.assertEqual(ids_of(search), ["b", "c"])
        self.assertTrue(client.delete_pit(body={"pit_id": [pit]})["pits"][0]["successful"])


unittest.main()
