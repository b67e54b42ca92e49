/** Header blocks, by examples of RFC 7541 and against the encoder and decoder of Node. */
import { createServer, connect as connectHttp2, type IncomingHttpHeaders } from "node:http2";
import type { AddressInfo } from "node:net";

import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import {
  encodeHeaders,
  type Header,
  HeaderDecoder,
  type HeaderField,
} from "../../../../../src/common/net/http2/hpack.js";
import { headerTableBytesMax } from "../../../../../src/common/net/http2/limits.js";
import { RequestHeads } from "../../../../../src/common/net/http2/headers.js";
import { EchoServer } from "../../../../support/net/http2/echo-server.js";
import {
  RawClient,
  requestFrame,
  requestHeaders,
} from "../../../../support/net/http2/raw-client.js";

function fieldsOf(decoder: HeaderDecoder, hex: string): readonly Header[] {
  const bytes = Buffer.from(hex.replace(/ /g, ""), "hex");
  const fields = decoder.decode(bytes, 0, bytes.length) ?? [];
  return fields.map(({ name, value }) => [name, value]);
}

describe("the HPACK decoder", () => {
  it("decodes the example requests of RFC 7541, appendix C.4", () => {
    const decoder = new HeaderDecoder();
    const first = fieldsOf(decoder, "8286 8441 8cf1 e3c2 e5f2 3a6b a0ab 90f4 ff");
    expect(first).toEqual([
      [":method", "GET"],
      [":scheme", "http"],
      [":path", "/"],
      [":authority", "www.example.com"],
    ]);
    const second = fieldsOf(decoder, "8286 84be 5886 a8eb 1064 9cbf");
    expect(second).toEqual([...first, ["cache-control", "no-cache"]]);
    const third = fieldsOf(decoder, "8287 85bf 4088 25a8 49e9 5ba9 7d7f 8925 a849 e95b b8e8 b4bf");
    expect(third).toEqual([
      [":method", "GET"],
      [":scheme", "https"],
      [":path", "/index.html"],
      [":authority", "www.example.com"],
      ["custom-key", "custom-value"],
    ]);
  });

  it.each([
    ["an index beyond the end of the header table", "be"],
    ["the invalid header table index 0", "80"],
    ["a truncated string", "400a61"],
    ["an overlong integer", "ffffffffffffff"],
    ["a table size update after a field", "8220"],
    ["a dynamic table size above the allowed maximum", "3fe21f"],
    ["a whole byte of Huffman padding", "40 82 1f ff 00"],
    ["Huffman padding that consists of zeros instead of ones", "40 81 18 00"],
    ["the EOS symbol inside a string", "40 84 ffffffff 00"],
  ])("refuses %s", (_what, hex) => {
    expect(() => fieldsOf(new HeaderDecoder(), hex)).toThrow("header block");
  });

  it("evicts old fields when the dynamic table is full", () => {
    const decoder = new HeaderDecoder();
    const value = "76".repeat(100);
    const add = `40 01 61 64 ${value}`;
    const keptCount = Math.floor(headerTableBytesMax / (1 + 100 + 32));
    for (let n = 0; n < 5 * keptCount; n += 1) fieldsOf(decoder, add);
    const index = (n: number): string => (0x80 | (61 + n)).toString(16);
    expect(fieldsOf(decoder, index(keptCount))).toHaveLength(1);
    expect(() => fieldsOf(decoder, index(keptCount + 1))).toThrow("does not exist");
  });
});

describe("the header block of a request", () => {
  const good: readonly Header[] = requestHeaders;
  function read(headers: readonly Header[]): unknown {
    const block = encodeHeaders(headers);
    return new RequestHeads().read(block, 0, block.length);
  }

  it("is decoded only once for identical bytes, unless HPACK's dynamic table changes", () => {
    const heads = new RequestHeads();
    const block = encodeHeaders(good);
    const first = heads.read(block, 0, block.length);
    expect(heads.read(Buffer.from(block), 0, block.length)).toBe(first);
    // Index 62 is another field after each of these.
    const remember = (value: string): Buffer =>
      Buffer.concat([block, Buffer.from([0x40, 1, 0x61, 1]), Buffer.from(value)]);
    const named = Buffer.concat([block, Buffer.from([0xbe])]);
    for (const value of ["x", "y"]) {
      heads.read(remember(value), 0, block.length + 5);
      for (let n = 0; n < 2; n += 1) {
        const head = heads.read(named, 0, named.length);
        expect(head).toMatchObject({ fields: [{ name: "a", value }] });
      }
    }
  });

  it.each<readonly [string, readonly Header[]]>([
    ["without a path", good.slice(0, 2)],
    ["with an empty path", [...good.slice(0, 2), [":path", ""]]],
    ["with a duplicate :method", [...good, [":method", "GET"]]],
    ["with an unknown pseudo-header", [...good, [":other", "x"]]],
    ["with a pseudo-header after a regular header", [["a", "b"], ...good]],
    ["with an upper-case header name", [...good, ["Name", "x"]]],
    ["with a line break in a value", [...good, ["name", "x\r\ny"]]],
    ["with an HTTP/1 connection header", [...good, ["connection", "close"]]],
    ["with a `te` header whose value is not `trailers`", [...good, ["te", "gzip"]]],
    ["with an invalid content-length", [...good, ["content-length", "1e3"]]],
  ])("is malformed %s", (_how, headers) => {
    expect(read(good)).toMatchObject({ method: "POST", path: "/echo" });
    expect(read(headers)).toBe("malformed");
  });
});

describe("a request that differs from the previous request in only one header", () => {
  const all: readonly Header[] = [
    [":method", "PUT"],
    [":scheme", "http"],
    [":path", "/a"],
    ["content-length", "5"],
    ["te", "trailers"],
    ["grpc-timeout", "5S"],
  ];
  const text = (value: string): Buffer =>
    Buffer.concat([Buffer.from([value.length]), Buffer.from(value, "latin1")]);
  const literal = (first: number, [name, value]: Header): Buffer =>
    Buffer.concat([Buffer.from([first]), text(name), text(value)]);

  /** Every field is remembered in the first block, and named in the second but for one. */
  function readAfter(at: number, value: string): ReturnType<RequestHeads["read"]> {
    const heads = new RequestHeads();
    const first = Buffer.concat(all.map((header) => literal(0x40, header)));
    heads.read(first, 0, first.length);
    const parts = all.map(([name], i) => {
      const index = 62 + all.length - 1 - i;
      return i === at ? literal(0, [name, value]) : Buffer.from([0x80 | index]);
    });
    const next = Buffer.concat(parts);
    return heads.read(next, 0, next.length);
  }

  it.each<readonly [string, number, string, object | string]>([
    [
      "parsed correctly if that header is grpc-timeout",
      5,
      "499m",
      { path: "/a", method: "PUT", contentLength: 5 },
    ],
    [
      "parsed correctly if that header is :path",
      2,
      "/b",
      { path: "/b", method: "PUT", contentLength: 5 },
    ],
    ["parsed correctly if that header is content-length", 3, "7", { path: "/a", contentLength: 7 }],
    ["rejected if that header is content-length with an invalid value", 3, "x", "malformed"],
    ["rejected if that header is `te` with an invalid value", 4, "gzip", "malformed"],
    ["rejected if that header contains a line break", 5, "1\r\n", "malformed"],
  ])("is %s", (_what, at, value, expected) => {
    const head = readAfter(at, value);
    if (typeof expected === "string") expect(head).toBe(expected);
    else expect(head).toMatchObject(expected);
    if (typeof head !== "object") return;
    const fields = all.map(([name, old], i) => [name, i === at ? value : old]).slice(3);
    expect(head.fields.map((field) => [field.name, field.value])).toEqual(fields);
  });
});

describe("HPACK compatibility with node:http2", () => {
  const name = fc.stringMatching(/^x-[a-z0-9-]{1,20}$/);
  const value = fc.stringMatching(/^[!-~]([ -~]{0,200}[!-~])?$/);
  const blocks = fc.array(fc.array(fc.tuple(name, value), { maxLength: 8 }), {
    minLength: 1,
    maxLength: 12,
  });
  const server = new EchoServer();
  const seen: (readonly HeaderField[])[] = [];
  const received: IncomingHttpHeaders[] = [];
  const node = createServer((incoming, answer) => {
    received.push(incoming.headers);
    answer.end("done");
  });
  let nodePort = 0;

  beforeAll(async () => {
    await server.listen();
    server.onRequestHead = ({ fields }) => {
      seen.push(fields);
    };
    await new Promise<void>((resolve) => {
      node.listen(0, "127.0.0.1", resolve);
    });
    nodePort = (node.address() as AddressInfo).port;
  });

  afterAll(async () => {
    await server.close();
    node.close();
  });

  it("this project's decoder reads random headers that Node.js encoded", async () => {
    await fc.assert(
      fc.property(blocks, async (requests) => {
        seen.length = 0;
        const session = connectHttp2(`http://127.0.0.1:${String(server.port)}`);
        for (const headers of requests) {
          const stream = session.request({ ":path": "/echo", ...Object.fromEntries(headers) });
          stream.resume();
          await new Promise((resolve) => stream.once("close", resolve));
        }
        session.destroy();
        const decoded = seen.map((fields) => fields.map((field) => [field.name, field.value]));
        const sent = requests.map((headers) => Object.entries(Object.fromEntries(headers)));
        expect(decoded).toEqual(sent);
      }),
      { seed: 7541, numRuns: 20 },
    );
  });

  it("Node.js reads random headers that this project's encoder wrote", async () => {
    await fc.assert(
      fc.property(blocks, async (requests) => {
        received.length = 0;
        const client = RawClient.withPreface(nodePort);
        for (const [n, headers] of requests.entries()) {
          const unique = Object.entries(Object.fromEntries(headers));
          client.send(requestFrame(2 * n + 1, true, unique));
          expect(await client.body(2 * n + 1)).toBe("done");
          expect(received[n]).toMatchObject(Object.fromEntries(unique));
        }
        client.close();
      }),
      { seed: 7541, numRuns: 20 },
    );
  });
});
