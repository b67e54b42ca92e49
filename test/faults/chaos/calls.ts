/** The calls of a chaos run's clients, each to one member, and their results. */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { ClusterStateResponse__Output } from "../../../src/common/generated/quidditch/master/ClusterStateResponse.js";
import type { CreateIndexResponse__Output } from "../../../src/common/generated/quidditch/master/CreateIndexResponse.js";
import type { DeleteIndexResponse__Output } from "../../../src/common/generated/quidditch/master/DeleteIndexResponse.js";
import type { IndexMetadata__Output } from "../../../src/common/generated/quidditch/master/IndexMetadata.js";
import type { IndexMetadataResponse__Output } from "../../../src/common/generated/quidditch/master/IndexMetadataResponse.js";
import type { UpdateIndexSettingsResponse__Output } from "../../../src/common/generated/quidditch/master/UpdateIndexSettingsResponse.js";
import type {
  IndexInput,
  IndexOutput,
  IndexView,
} from "../linearizability/models/index-catalogue.js";
import { MasterClient, unary } from "../../support/master-client.js";
import { callTimeoutMs } from "./limits.js";
import { outcomeOfError, type Outcome } from "./outcome.js";
import type { Recorder } from "./recorder.js";
import { transferPrefix } from "./transfers.js";
import { pagePrefix } from "./page-reader.js";

const markSetting = "index.mark";

/** Creates and records a unique name. Returns true if the write was acknowledged. */
export async function createOnce(
  address: string,
  {
    recorder,
    name,
    replicasCount = 0,
  }: { readonly recorder: Recorder; readonly name: string; readonly replicasCount?: number },
): Promise<boolean> {
  const client = new MasterClient(address);
  const input = { kind: "create", name, mark: name } as const;
  const calledAt = recorder.now();
  const outcome = await call(client, input, replicasCount);
  client.close();
  recorder.record({ client: 0, calledAt, input }, outcome);
  return outcome.kind === "answered" && outcome.output.kind === "created";
}

/** Sets a number of replicas above 0, and records the outcome. */
export async function setReplicasOnce(
  address: string,
  { recorder, name }: { readonly recorder: Recorder; readonly name: string },
  { mark, replicasCount }: { readonly mark: string; readonly replicasCount: number },
): Promise<void> {
  const client = new MasterClient(address);
  const input = { kind: "update", name, mark } as const;
  const calledAt = recorder.now();
  const outcome = await call(client, input, replicasCount);
  client.close();
  recorder.record({ client: 0, calledAt, input }, outcome);
}

/** Deletes an index and records the outcome. */
export async function deleteOnce(
  address: string,
  { recorder, name }: { readonly recorder: Recorder; readonly name: string },
): Promise<void> {
  const client = new MasterClient(address);
  const input = { kind: "delete", name } as const;
  const calledAt = recorder.now();
  const outcome = await call(client, input);
  client.close();
  recorder.record({ client: 0, calledAt, input }, outcome);
}

/** Reads many names from one member and records the result. Returns true on a response. */
export async function readMany(
  address: string,
  options: { readonly recorder: Recorder; readonly names?: readonly string[] },
): Promise<boolean> {
  const { recorder, names } = options;
  const client = new MasterClient(address);
  const calledAt = recorder.now();
  try {
    const state = await unary<ClusterStateResponse__Output>((deadline, callback) => {
      const consistency = "CONSISTENCY_LINEARIZABLE" as const;
      const request = { include_indices: true, consistency, index_names: [...(names ?? [])] };
      client.raw.GetClusterState(request, { deadline }, callback);
    }, callTimeoutMs);
    const indices = Object.fromEntries(
      state.indices
        .filter(
          ({ index_name: name }) =>
            !name.startsWith(transferPrefix) && !name.startsWith(pagePrefix),
        )
        .map((index) => [index.index_name, viewOf(index)]),
    );
    const read = { client: 0, calledAt, version: state.version, indices };
    recorder.recordRead(names === undefined ? read : { ...read, names });
    return true;
  } catch (thrown) {
    recorder.recordFailedRead(outcomeOfError(thrown, true));
    return false;
  } finally {
    client.close();
  }
}

/** Does one call on one name. */
export async function call(
  client: MasterClient,
  input: IndexInput,
  replicasCount = 0,
): Promise<Outcome> {
  try {
    return { kind: "answered", output: await send(client, input, replicasCount) };
  } catch (thrown) {
    return outcomeOfError(thrown, input.kind === "get");
  }
}

async function send(
  client: MasterClient,
  input: IndexInput,
  replicasCount: number,
): Promise<IndexOutput> {
  const { raw } = client;
  switch (input.kind) {
    case "create": {
      const custom = { [markSetting]: input.mark };
      const settings = { number_of_shards: 1, number_of_replicas: replicasCount, custom };
      const answer = await unary<CreateIndexResponse__Output>((deadline, callback) => {
        const request = { index_name: input.name, settings, wait_for_active_shards: 0 };
        raw.CreateIndex(request, { deadline }, callback);
      }, callTimeoutMs);
      const uuid = assertDefined(answer.index_uuid, "a created index has a uuid");
      return { kind: "created", version: answer.version, uuid };
    }
    case "update": {
      const replicas = replicasCount > 0 && { number_of_replicas: replicasCount };
      const settings = { custom: { [markSetting]: input.mark }, ...replicas };
      const expected = input.expectedVersion;
      const answer = await unary<UpdateIndexSettingsResponse__Output>((deadline, callback) => {
        const request = { index_name: input.name, settings };
        const condition = expected === undefined ? {} : { expected_version: expected };
        raw.UpdateIndexSettings({ ...request, ...condition }, { deadline }, callback);
      }, callTimeoutMs);
      return { kind: "done", version: assertDefined(answer.version, "a write has a version") };
    }
    case "delete": {
      const expected = input.expectedUuid;
      const answer = await unary<DeleteIndexResponse__Output>((deadline, callback) => {
        const condition = expected === undefined ? {} : { expected_index_uuid: expected };
        raw.DeleteIndex({ index_name: input.name, ...condition }, { deadline }, callback);
      }, callTimeoutMs);
      return { kind: "done", version: assertDefined(answer.version, "a write has a version") };
    }
    case "get": {
      const answer = await unary<IndexMetadataResponse__Output>((deadline, callback) => {
        const consistency = "CONSISTENCY_LINEARIZABLE";
        raw.GetIndexMetadata({ index_name: input.name, consistency }, { deadline }, callback);
      }, callTimeoutMs);
      const metadata = assertDefined(answer.metadata ?? undefined, "what is found has metadata");
      const version = assertDefined(answer.cluster_version, "a read has a version");
      return { kind: "read", version, index: viewOf(metadata) };
    }
  }
}

function viewOf(metadata: IndexMetadata__Output): IndexView {
  const mark = metadata.settings?.custom[markSetting] ?? "";
  // Guessed fields raise the version without a call of a client.
  return {
    uuid: metadata.index_uuid,
    version: metadata.declared_version ?? metadata.version,
    mark,
  };
}
