/** Stop signals and unhandled failures, on an emitter that stands for the process. */
import { EventEmitter } from "node:events";
import { describe, expect, it } from "vitest";
import {
  ignoreSignals,
  listenForBugs,
  listenForReload,
  listenForStop,
  listenForWarnings,
} from "../../../../src/common/host/signals.js";

describe("shutdown signals", () => {
  it.each(["SIGTERM", "SIGINT", "SIGQUIT"])(
    "start only one shutdown if %s arrives twice",
    (signal) => {
      const source = new EventEmitter();
      const stops: string[] = [];
      listenForStop((received) => stops.push(received), source);
      source.emit(signal, signal);
      source.emit(signal, signal);
      source.emit("SIGTERM", "SIGTERM");
      expect(stops).toEqual([signal]);
    },
  );

  it("have no listeners after the returned cleanup function is called", () => {
    const source = new EventEmitter();
    const giveBack = listenForStop(() => undefined, source);
    expect(source.listenerCount("SIGTERM")).toBe(1);
    giveBack();
    expect(source.eventNames()).toEqual([]);
  });
});

describe("the signal handler", () => {
  it("requests a configuration reload on every SIGHUP", () => {
    const source = new EventEmitter();
    const heard: string[] = [];
    listenForStop((signal) => heard.push(signal), source);
    listenForReload(() => heard.push("reload"), source);
    source.emit("SIGHUP", "SIGHUP");
    source.emit("SIGHUP", "SIGHUP");
    expect(heard).toEqual(["reload", "reload"]);
  });

  it.each(["SIGUSR1", "SIGUSR2", "SIGALRM"])(
    "passes %s to a callback instead of stopping the process",
    (signal) => {
      const source = new EventEmitter();
      const heard: string[] = [];
      ignoreSignals((received) => heard.push(received), source);
      source.emit(signal, signal);
      expect(heard).toEqual([signal]);
    },
  );
});

describe("Node.js process warnings", () => {
  it("go to the callback instead of the default listener that prints them", () => {
    const source = new EventEmitter();
    const heard: string[] = [];
    source.on("warning", () => heard.push("printed"));
    listenForWarnings((warning) => heard.push(warning.message), source);
    source.emit("warning", new Error("deprecated"));
    expect(heard).toEqual(["deprecated"]);
  });
});

describe("uncaught exceptions and unhandled rejections", () => {
  it("are passed unchanged to the registered callback until it is removed", () => {
    const source = new EventEmitter();
    const seen: unknown[] = [];
    const giveBack = listenForBugs((thrown) => seen.push(thrown), source);
    source.emit("uncaughtException", "a");
    source.emit("unhandledRejection", "b");
    giveBack();
    source.emit("uncaughtException", "c");
    expect(seen).toEqual(["a", "b"]);
  });
});
