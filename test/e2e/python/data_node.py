"""A small data node, written from docs/go-nodes-and-protocol.md and the .proto files alone.

Usage: data_node.py STUBS NODE_ID PORT DATA_DIR MASTER[,MASTER...]

STUBS is the folder of what protoc made of data.proto and master.proto. Clients write and read
documents, and nodes copy them, by calls of `python.Documents` with JSON in them, at the same port.
Replicas that a lost primary left unequal stay so: nobody acknowledged what only some of them have.
"""

import contextlib
import functools
import itertools
import json
import pathlib
import signal
import sys
import threading
import time
import uuid
from concurrent import futures

sys.path.insert(0, sys.argv[1])

import grpc  # noqa: E402
from grpc import StatusCode as Status  # noqa: E402

import data_pb2 as data  # noqa: E402
import data_pb2_grpc  # noqa: E402
import master_pb2 as master  # noqa: E402
import master_pb2_grpc  # noqa: E402
from copies import Copy, write_json  # noqa: E402

documents_calls = ("read", "write", "take", "join")


def connect(address):
    pauses = [("grpc.initial_reconnect_backoff_ms", 100), ("grpc.max_reconnect_backoff_ms", 1000)]
    # Without a pool of its own, a new channel goes on with the connection of the old one.
    return grpc.insecure_channel(address, [*pauses, ("grpc.use_local_subchannel_pool", 1)])


def to_json(value):
    return json.dumps(value).encode()


class DataNode(data_pb2_grpc.DataServiceServicer):
    def __init__(self, node_id, data_dir, masters):
        self.me = {"node_id": node_id, "process_uuid": str(uuid.uuid4())}
        self.data_dir = data_dir
        self.fence_file = data_dir / "fence.json"
        self.fence = {"cluster_uuid": "", "epoch": 0}
        if self.fence_file.exists():
            self.fence = json.loads(self.fence_file.read_bytes())
        files = data_dir.glob("copy-*.json")
        copies = [Copy(file, **json.loads(file.read_bytes())) for file in files]
        self.copies = {copy.id: copy for copy in copies}
        self.lock = threading.RLock()  # Held while an order is obeyed.
        # A process that was away for a moment only goes on in the same term.
        documents = [one for copy in copies for one in copy.documents.values()]
        self.writes = itertools.count(1 + max((one["order"][1] for one in documents), default=0))
        self.channel = functools.cache(connect)
        self.masters = itertools.cycle(masters)
        self.turn()

    # What masters call.

    def remember(self, leader):
        """Puts the newest leader on disk. False for an earlier one, and for another cluster's."""
        is_ours = leader.cluster_uuid and self.fence["cluster_uuid"] in ("", leader.cluster_uuid)
        if not is_ours or leader.epoch < self.fence["epoch"]:
            return False
        fence = {"cluster_uuid": leader.cluster_uuid, "epoch": leader.epoch}
        if fence != self.fence:
            write_json(self.fence_file, fence)
            self.fence = fence
        return True

    def ordered(self, order, context):
        """The copy that an order names. Ends the call when this process must not obey."""
        process_uuid = self.me["process_uuid"]
        if order.HasField("process_uuid") and order.process_uuid != process_uuid:
            context.abort(Status.FAILED_PRECONDITION, f"this is process {process_uuid}")
        if not self.remember(order):
            context.abort(Status.FAILED_PRECONDITION, f"this node obeys {self.fence}")
        return self.copies.get(order.allocation_id)

    def GetNodeStats(self, request, context):
        with self.lock:
            self.remember(request)
            shards = [self.stats(copy) for copy in self.copies.values()]
            return data.DataNodeStats(
                total_shards=len(shards),
                total_docs=sum(shard.docs_count for shard in shards),
                shards=shards if request.include_shards else [],
                **self.me,
                **self.fence,
            )

    def stats(self, copy):
        return data.ShardStats(
            state=f"SHARD_STATE_{'STARTED' if copy.is_complete else 'INITIALIZING'}",
            primary_term=copy.filled_term,
            is_primary=copy.is_primary,
            docs_count=len(copy.documents),
            shard_version=copy.shard_version,
            write_block=copy.write_block,
            failure=copy.failure,
            **copy.shard,
        )

    def CreateShard(self, request, context):
        order = request.order
        with self.lock:
            held = self.ordered(order, context)
            if held and order.primary_term <= held.filled_term:
                return data.CreateShardResponse(acknowledged=True)
            if held:
                self.drop(held)
            shard = {"index_name": request.index_name, "shard_id": request.shard_id}
            shard |= {"index_uuid": order.index_uuid, "allocation_id": order.allocation_id}
            file = self.data_dir / f"copy-{uuid.uuid4()}.json"
            copy = Copy(file, shard, order.primary_term, {})
            if request.source == data.RECOVERY_SOURCE_PEER:
                self.copies[copy.id] = copy
                fill = threading.Thread(target=self.fill, args=(copy, request.primary), daemon=True)
                fill.start()
            elif request.source != data.RECOVERY_SOURCE_EMPTY:
                context.abort(Status.INVALID_ARGUMENT, "this node cannot open stale copies")
            elif any(one.documents for one in self.earlier(copy)) and not request.accept_data_loss:
                context.abort(Status.ABORTED, "this node has documents of the shard")
            else:
                self.complete(copy)
            return data.CreateShardResponse(acknowledged=True)

    def UpdateShard(self, request, context):
        with self.lock:
            copy = self.ordered(request.order, context)
            if copy is None:
                context.abort(Status.NOT_FOUND, "this node does not hold the copy")
            copy.update(request)
            return data.UpdateShardResponse(acknowledged=True)

    def DeleteShard(self, request, context):
        with self.lock:
            copy = self.ordered(request.order, context)
            if copy:
                self.drop(copy)
            return data.DeleteShardResponse(acknowledged=True)

    def drop(self, copy):
        copy.remove()
        del self.copies[copy.id]

    def earlier(self, copy):
        """Other complete copies of the same shard."""
        place = {"index_uuid": copy.shard["index_uuid"], "shard_id": copy.shard["shard_id"]}
        others = [one for one in self.copies.values() if one.is_complete and one is not copy]
        return [one for one in others if place.items() <= one.shard.items()]

    def complete(self, copy):
        """Keeps the new copy. Only then do earlier ones of the shard go."""
        copy.save()
        self.copies[copy.id] = copy
        for one in self.earlier(copy):
            self.drop(one)

    # What clients and other nodes call.

    def held(self, request, context):
        copy = self.copies.get(request["copy"])
        return copy or context.abort(Status.NOT_FOUND, "this node does not hold the copy")

    def read(self, request, context):
        copy = self.held(request, context)
        with copy.changed:
            return dict(copy.documents)

    def write(self, request, context):
        """Takes a client's document. It is on every in-sync copy when this returns."""
        copy = self.held(request, context)
        with copy.changed:
            if not copy.is_primary or copy.write_block:
                context.abort(Status.UNAVAILABLE, "the copy is no primary, or blocked for writes")
            term = copy.term
            document = {"order": [term, next(self.writes)], "source": request["source"]}
            copy.put(request["name"], document)
            # A copy that joins later finds the document here.
            ids = [id for id, peer in copy.peers.items() if peer.in_sync or id in copy.joined]
            peers = [copy.peers[id] for id in ids]
        for peer in peers:
            take = {"copy": peer.allocation_id, "name": request["name"], "document": document}
            self.replicate(copy, term, peer, take, context)
        return {}

    def take(self, request, context):
        """Takes a document from the primary."""
        copy = self.held(request, context)
        with copy.changed:
            if request["term"] < copy.term:
                context.abort(Status.ABORTED, f"the primary of term {request['term']} is over")
            copy.put(request["name"], request["document"])
        return {}

    def join(self, request, context):
        """All documents, for a new copy. It is sent each write from now on."""
        copy = self.held(request, context)
        with copy.changed:
            is_known = request["joining"] in copy.peers
            if not (copy.is_primary and copy.term == request["term"] and is_known):
                context.abort(Status.UNAVAILABLE, "this copy was not told yet to fill that one")
            copy.joined.add(request["joining"])
            return dict(copy.documents)

    # What this node calls.

    def call(self, peer, method, request, **how):
        path = f"/python.Documents/{method}"
        return self.channel(peer.address).unary_unary(path, to_json, json.loads)(request, **how)

    def replicate(self, copy, term, peer, take, context):
        """Returns when the peer has the document, or when the masters go on without that copy."""
        try:
            return self.call(peer, "take", take | {"term": term}, timeout=2, wait_for_ready=True)
        except grpc.RpcError as error:
            reason = f"{peer.node_id} did not take a document: {error.details()}"
        report = copy.shard | {"allocation_id": peer.allocation_id, "detail": reason}
        report |= {"primary_allocation_id": copy.id, "primary_term": term}
        try:
            self.ask("ReportShardFailed", **report)
        except grpc.RpcError:
            with copy.changed:
                if not copy.changed.wait_for(lambda: peer.allocation_id not in copy.peers, 5):
                    context.abort(Status.UNAVAILABLE, reason)

    def fill(self, copy, primary):
        """Fills a new copy from the primary."""
        request = {"copy": primary.allocation_id, "term": copy.filled_term, "joining": copy.id}
        give_up_at = time.monotonic() + 30
        while not copy.failure and not copy.is_complete:
            try:
                for name, document in self.call(primary, "join", request).items():
                    copy.put(name, document)
                with self.lock:
                    if not copy.failure:
                        self.complete(copy)
                        copy.has_news = True
            except grpc.RpcError as error:
                # The primary may hear of this copy later than this node.
                if time.monotonic() > give_up_at:
                    copy.fail(f"{primary.node_id} gives no documents: {error.details()}")
                time.sleep(0.1)
            except OSError as error:
                copy.fail(str(error))

    def turn(self):
        self.master = master_pb2_grpc.MasterServiceStub(connect(next(self.masters)))

    def ask(self, method, **fields):
        """Calls one master until it is gone, then the next."""
        request = getattr(master, f"{method}Request")(**self.me, **fields)
        try:
            return getattr(self.master, method)(request, timeout=5)
        except grpc.RpcError as error:
            if error.code() in (Status.UNAVAILABLE, Status.DEADLINE_EXCEEDED):
                self.turn()
            raise

    def report(self, copy):
        """Tells the masters that a copy is complete, or failed."""
        try:
            if copy.failure:
                self.ask("ReportShardFailed", detail=copy.failure, **copy.shard)
            else:
                self.ask("ReportShardStarted", primary_term=copy.filled_term, **copy.shard)
                copy.is_in_sync = True
            copy.has_news = False
        except grpc.RpcError as error:
            # The masters want the copy no more, or will order it to begin again.
            copy.has_news = error.code() not in (Status.ABORTED, Status.NOT_FOUND)

    def belong(self, port, stopped):
        """Registers, and keeps in touch with the masters until the process is to stop."""
        place = {"node_type": "NODE_TYPE_DATA", "bind_addr": "127.0.0.1", "grpc_port": port}
        place["capabilities"] = ["peer_recovery", "fencing"]
        is_registered = False
        heard_at = 0
        while not stopped.wait(0.1):
            try:
                if not is_registered:
                    answer = self.ask("RegisterNode", **place)
                    print("registered", *answer.warnings, flush=True)
                    is_registered = answer.acknowledged
                elif time.monotonic() > heard_at + 2:
                    is_registered = self.ask("NodeHeartbeat").acknowledged
                    heard_at = time.monotonic()
            except grpc.RpcError as error:
                print(error.details(), flush=True)
                if error.code() == Status.ABORTED:
                    return
            for copy in [one for one in self.copies.values() if one.has_news]:
                self.report(copy)
        with contextlib.suppress(grpc.RpcError):
            self.ask("UnregisterNode")


def main(_program, _stubs, node_id, port, data_dir, masters):
    folder = pathlib.Path(data_dir)
    folder.mkdir(parents=True, exist_ok=True)
    node = DataNode(node_id, folder, masters.split(","))
    # A write keeps a thread until all peers have it, and orders need some, too.
    server = grpc.server(futures.ThreadPoolExecutor(64), options=[("grpc.so_reuseport", 0)])
    data_pb2_grpc.add_DataServiceServicer_to_server(node, server)
    handler = grpc.unary_unary_rpc_method_handler
    calls = {name: handler(getattr(node, name), json.loads, to_json) for name in documents_calls}
    documents = grpc.method_handlers_generic_handler("python.Documents", calls)
    server.add_generic_rpc_handlers([documents])
    server.add_insecure_port(f"127.0.0.1:{port}")
    server.start()
    stopped = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    node.belong(int(port), stopped)
    server.stop(None)


main(*sys.argv)
