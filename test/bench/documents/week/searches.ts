/** The searches of a person who reads logs. Each one gets new words and times. */
import { createRandom } from "../../../../src/common/base/random.js";
import { dayMs, daysCount, firstDayMs, hourMs, type Line, type Week } from "./lines.js";

export const shortSearch = "page of 15 minutes";
const newestFirst = [{ "@timestamp": "desc" }];
const attemptsCountMax = 10_000;

function histogram(interval: string, aggs: object = {}): object {
  return { times: { date_histogram: { field: "@timestamp", fixed_interval: interval }, aggs } };
}

function typed(query: string): object {
  return { query_string: { query, lenient: true } };
}

function both(...filter: object[]): object {
  return { bool: { filter } };
}

function newest(query: object): object {
  return { query, sort: newestFirst };
}

function page(query: object, interval: string): object {
  const highlight = { fields: { message: {} } };
  return { ...newest(query), size: 500, aggs: histogram(interval), highlight };
}

function summary(query: object, aggs: object): object {
  return { size: 0, query, aggs };
}

export function weekSearchesOf(week: Week, seed: number): [string, () => object][] {
  const random = createRandom(seed);
  const line = (): Line => week.lineAt(random.below(week.linesCount));
  const found = (pattern: RegExp, count = 1): string[] => {
    for (let attempt = 0; attempt < attemptsCountMax; attempt++) {
      const all = line().message.match(pattern) ?? [];
      const start = random.below(Math.max(1, all.length - count + 1));
      if (all.length >= count) return all.slice(start, start + count);
    }
    throw new Error(`too few log lines match ${pattern.source}; use other files`);
  };
  const words = (count: number): string[] => found(/(?<= )[a-z]{4,}(?= |$)/g, count);
  const [word, field] = [(): string => words(1).join(""), (name: string) => ({ field: name })];
  const within = (lengthMs: number): object => {
    const gte = firstDayMs + random.below(daysCount * dayMs - lengthMs);
    return { range: { "@timestamp": { gte, lt: gte + lengthMs, format: "epoch_millis" } } };
  };
  const [day, days] = [(): object => within(dayMs), (): object => within(3 * dayMs)];
  const kinds: Record<string, () => object> = {
    [shortSearch]: () => page(within(hourMs / 4), "30s"),
    "page of a word in any field, a day": () => page(both(day(), typed(word())), "30m"),
    "page of two words and a host": () =>
      page(typed(`message:(${words(2).join(" AND ")}) AND host.name:"${line().host.name}"`), "3h"),
    "trace ID": () => ({ query: { term: { "trace.id": line().trace.id } } }),
    "trace ID in any field": () => ({ query: typed(line().trace.id) }),
    "number in the message": () => newest({ match: { message: found(/(?<= )\d{5,}(?= )/g)[0] } }),
    "address of a visitor": () => newest({ term: { "source.ip": line().source.ip } }),
    phrase: () => newest({ match_phrase: { message: found(/\b[a-z]+( [a-z]+){2}\b/g)[0] } }),
    "three words by relevance": () => ({
      query: { match: { message: words(3).join(" ") } },
      track_total_hits: 10_000,
    }),
    "start of a word": () => newest(typed(`message:${word().slice(0, 4)}*`)),
    "part of a word, a day": () => newest(both(day(), typed(`message:*${word().slice(1)}*`))),
    "slowest responses, 3 days": () => ({ query: days(), sort: [{ "response.ms": "desc" }] }),
    "errors by host and hour, 3 days": () =>
      summary(both(days(), { term: { "log.level": "error" } }), {
        hosts: { terms: field("host.name"), aggs: histogram("1h") },
      }),
    "bytes of the top visitors, 3 days": () =>
      summary(days(), {
        visitors: { terms: field("source.ip"), aggs: { bytes: { sum: field("response.bytes") } } },
      }),
    "distinct traces, 3 days": () =>
      summary(days(), { distinct: { cardinality: field("trace.id") } }),
    "percentiles by hour, a day": () =>
      summary(day(), histogram("1h", { percentiles: { percentiles: field("response.ms") } })),
  };
  return Object.entries(kinds).map(([name, create]) => [
    name,
    () => ({ track_total_hits: true, ...create() }),
  ]);
}
