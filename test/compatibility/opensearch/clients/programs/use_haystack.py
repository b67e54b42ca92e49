"""Checks Haystack's document store and its retriever for text."""

import os
import unittest

from haystack import Document
from haystack_integrations.components.retrievers.opensearch import OpenSearchBM25Retriever
from haystack_integrations.document_stores.opensearch import OpenSearchDocumentStore

store = OpenSearchDocumentStore(hosts=os.environ["NODE_URL"])
TRADE = {"field": "meta.topic", "operator": "==", "value": "Trade"}
DOCUMENTS = [
    Document(id="a", content="A fast broom wins", meta={"topic": "Sport", "year": 2001}),
    Document(id="b", content="The shop sells a broom", meta={"topic": "Trade", "year": 2002}),
    Document(id="c", content="Owls carry letters", meta={"topic": "Trade", "year": 2003}),
]


def ids_of(documents):
    return [document.id for document in documents]


class Store(unittest.TestCase):
    def setUp(self):
        self.addCleanup(store.delete_documents, ids_of(DOCUMENTS))
        self.assertEqual(store.write_documents(DOCUMENTS), 3)

    def test_filters(self):
        self.assertCountEqual(ids_of(store.filter_documents(TRADE)), ["b", "c"])
        recent = {"field": "meta.year", "operator": ">", "value": 2002}
        self.assertEqual(ids_of(store.filter_documents(recent)), ["c"])

    def test_retriever(self):
        run = OpenSearchBM25Retriever(document_store=store).run
        self.assertEqual(ids_of(run("fast broom")["documents"]), ["a", "b"])
        self.assertEqual(ids_of(run("broom", filters=TRADE)["documents"]), ["b"])
        self.assertEqual(ids_of(run("leters", fuzziness="AUTO")["documents"]), ["c"])

    def test_statistics(self):
        self.assertEqual(store.count_documents(), 3)
        self.assertEqual(store.get_metadata_field_min_max("year"), {"min": 2001, "max": 2003})
        self.assertEqual(store.count_unique_metadata_by_filter(TRADE, ["year"]), {"year": 2})

    def test_deletion(self):
        self.assertEqual(store.delete_by_filter(TRADE, refresh=True), 2)
        self.assertEqual(ids_of(store.filter_documents()), ["a"])
        store.delete_all_documents()
        self.assertEqual(store.count_documents(), 0)


unittest.main()
