/**
 * Format 1 of a shard copy, which release 0.6 writes. This folder is frozen: its tables, checksums,
 * bodies and words must never change. Text from clients is stored as UTF-8 in BLOBs.
 */
import { stateChecksum } from "./rows.js";

/** Makes FTS5 read its configuration, which fails if that is damaged. */
export const setup = "SELECT rowid FROM words WHERE words MATCH '0' AND rowid = 0";

const emptyState = { progress: "", documentsCount: 0, batchesCount: 0, unindexedCount: 0 };

export const schema: string = `
  -- One row. The count is stored, so that opening a copy reads no documents. The last
  -- documents can be unindexed: field_values and words do not have them yet (see writing.ts).
  CREATE TABLE state (
    progress BLOB NOT NULL, documents_count INTEGER NOT NULL, batches_count INTEGER NOT NULL,
    unindexed_count INTEGER NOT NULL, checksum INTEGER NOT NULL);

  -- A row without a body is the marker of a deleted document. The number is local to the copy.
  CREATE TABLE documents (
    number INTEGER PRIMARY KEY, id BLOB NOT NULL, sequence INTEGER NOT NULL, term INTEGER NOT NULL,
    version INTEGER NOT NULL, checksum INTEGER NOT NULL, body BLOB);
  CREATE UNIQUE INDEX documents_by_id ON documents (id);
  -- A damaged page can hide an ID without an error, so an ID is missing only if both lack it.
  CREATE UNIQUE INDEX documents_by_id_again ON documents (id);
  CREATE INDEX markers ON documents (sequence) WHERE body IS NULL;

  CREATE TABLE log (
    position INTEGER PRIMARY KEY, request_id BLOB NOT NULL, checksum INTEGER NOT NULL,
    bytes BLOB NOT NULL);
  CREATE INDEX log_by_request ON log (request_id);

  -- The fields that at least one document has. Field names never become names in SQL.
  CREATE TABLE fields (number INTEGER PRIMARY KEY, name BLOB NOT NULL, kind TEXT NOT NULL);
  CREATE UNIQUE INDEX fields_by_name ON fields (name, kind);

  -- The table serves sorting and the index serves queries. A text field has the single value 0.
  CREATE TABLE field_values (
    document INTEGER NOT NULL, field INTEGER NOT NULL, value NOT NULL,
    PRIMARY KEY (document, field, value)) WITHOUT ROWID;
  CREATE INDEX values_by_field ON field_values (field, value);

  -- One row for each document with text. The tokenizer only splits at spaces and folds the case.
  CREATE VIRTUAL TABLE words USING fts5 (
    tokens, content = '', tokenize = "unicode61 remove_diacritics 0 categories 'L* M* N* P* S* C*'");
  -- Merging more segments at once makes indexing faster, and a search slightly slower.
  INSERT INTO words (words, rank) VALUES ('automerge', 16), ('crisismerge', 32);

  INSERT INTO state VALUES (x'', 0, 0, 0, ${stateChecksum(emptyState)});
`;
