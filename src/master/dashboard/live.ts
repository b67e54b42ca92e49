/**
 * Hooks that keep the data of the dashboard up to date. The overview uses long polling: the master
 * responds when the overview changes. Lists are polled while the page is visible. After a failure,
 * the last data stays visible.
 */
import { useEffect, useState } from "preact/hooks";

import type { Overview } from "../api/dashboard/responses.js";
import { accessHeaders, Refusal, refusalOf } from "../../common/page/access.js";

const retryMs = 1_000;
const listIntervalMs = 3_000;
/** A long poll ends after 15 s. A master that takes much longer is frozen or cut off. */
const responseMsMax = 20_000;

export interface Live<T> {
  readonly value: T | undefined;
  readonly failure: Error | undefined;
  /** Time of the last success, by the clock of the browser, or 0 before the first success. */
  readonly atMs: number;
}

const notLoaded = { value: undefined, failure: undefined, atMs: 0 };

/** A new value of `attempt` restarts the polling, for example with another token. */
export function useOverview(attempt: number): Live<Overview> {
  const [live, setLive] = useState<Live<Overview>>(notLoaded);
  useTask([attempt], async (signal) => {
    let lastTag = "";
    while (!signal.aborted) {
      try {
        const value = await fetchJson<Overview>(
          `overview?after=${encodeURIComponent(lastTag)}`,
          signal,
        );
        ({ tag: lastTag } = value);
        setLive({ value, failure: undefined, atMs: Date.now() });
      } catch (thrown) {
        if (isAborted(signal)) return;
        setLive((before) => ({ ...before, failure: errorOf(thrown) }));
        if (isDenial(thrown)) return;
        lastTag = "";
        await pause(retryMs, signal);
      }
    }
  });
  return live;
}

export function useList<T>(path: string, intervalMs: number = listIntervalMs): Live<T> {
  const [live, setLive] = useState<Live<T>>(notLoaded);
  useTask([path, intervalMs], async (signal) => {
    while (!signal.aborted) {
      try {
        const value = await fetchJson<T>(path, signal);
        setLive({ value, failure: undefined, atMs: Date.now() });
      } catch (thrown) {
        if (isAborted(signal)) return;
        // The data of a deleted index or node must not stay on the page.
        setLive((before) => ({
          ...(isNotFound(thrown) ? notLoaded : before),
          failure: errorOf(thrown),
        }));
      }
      await pause(intervalMs, signal);
      if (document.hidden) await untilVisible(signal);
    }
  });
  return live;
}

/** Starts `task` again whenever `inputs` change, and aborts the signal of its previous run. */
function useTask(inputs: readonly unknown[], task: (signal: AbortSignal) => Promise<void>): void {
  useEffect(() => {
    const aborter = new AbortController();
    task(aborter.signal).catch(reportError);
    return () => {
      aborter.abort();
    };
  }, inputs);
}

/** True if the master requires a login or has rejected it. */
export function isDenial(thrown: unknown): thrown is Refusal {
  return thrown instanceof Refusal && (thrown.status === 401 || thrown.status === 403);
}

export function isNotFound(thrown: unknown): boolean {
  return thrown instanceof Refusal && thrown.status === 404;
}

/** A separate function, because the type checker assumes that `aborted` does not change. */
function isAborted(signal: AbortSignal): boolean {
  return signal.aborted;
}

function errorOf(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

function pause(durationMs: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener("abort", end);
      resolve();
    };
    const timer = setTimeout(end, durationMs);
    signal.addEventListener("abort", end);
  });
}

function untilVisible(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const onChange = (): void => {
      if (document.hidden && !signal.aborted) return;
      document.removeEventListener("visibilitychange", onChange);
      signal.removeEventListener("abort", onChange);
      resolve();
    };
    document.addEventListener("visibilitychange", onChange);
    signal.addEventListener("abort", onChange, { once: true });
  });
}

/** @throws Refusal for an error status, or the error of `fetch` if there is no response. */
async function fetchJson<T>(path: string, signal: AbortSignal): Promise<T> {
  const response = await fetch(`_dashboard/${path}`, {
    headers: accessHeaders(),
    signal: AbortSignal.any([signal, AbortSignal.timeout(responseMsMax)]),
    cache: "no-store",
  });
  if (!response.ok) throw await refusalOf(response);
  return (await response.json()) as T;
}

/**
 * Returns the overview with its time moved on, and renders again every second. Otherwise, ages
 * would stand still until the master has something new to send.
 */
export function useRunningTime({ value, atMs }: Live<Overview>): Overview | undefined {
  const [, setTick] = useState(0);
  useEffect(() => {
    const timer = setInterval(setTick, 1_000, (count: number) => count + 1);
    return () => {
      clearInterval(timer);
    };
  }, []);
  return value && { ...value, nowMs: value.nowMs + Date.now() - atMs };
}
