/** Addresses as people and gRPC write them. */
import { expect, it } from "vitest";
import {
  comparableAddress,
  hostPortText,
  isLoopback,
} from "../../../../src/common/base/host-port.js";

it.each([
  ["10.0.0.1", "10.0.0.1:9301"],
  ["m1.example", "m1.example:9301"],
  ["::1", "[::1]:9301"],
])("the host %s with port 9301 is written as %s", (host, text) => {
  expect(hostPortText({ host, port: 9301 })).toBe(text);
});

it.each([
  ["HOST-A.example.:9300", "host-a.example:9300", "the same address", true],
  ["[::1]:9300", "[0:0::0:0001]:9300", "the same address", true],
  ["[2001:DB8::A:0:1]:9300", "[2001:db8:0:0:0:a:0:1]:9300", "the same address", true],
  ["[::ffff:10.0.0.1]:9300", "10.0.0.1:9300", "the same address", true],
  ["[::ffff:a00:1]:9300", "10.0.0.1:9300", "the same address", true],
  ["[fe80::1%eth0]:9300", "[fe80::1%eth1]:9300", "different addresses", false],
  ["[::1:0]:9300", "[::1]:9300", "different addresses", false],
  ["host-a:9300", "host-a:9301", "different addresses", false],
  ["host-a:9300", "host-b:9300", "different addresses", false],
])("%s and %s count as %s", (one, other, _label, isSame) => {
  expect(comparableAddress(one) === comparableAddress(other)).toBe(isSame);
});

it.each([
  ["LocalHost.:9300", true],
  ["127.0.1.1:9300", true],
  ["[::ffff:127.0.0.1]:9300", true],
  ["[0::1]:9300", true],
  ["localhost.example:9300", false],
  ["127.example:9300", false],
  ["[::2]:9300", false],
])("isLoopback(%j) returns %s", (address, expected) => {
  expect(isLoopback(address)).toBe(expected);
});
