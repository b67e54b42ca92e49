/** The page of one index: its size, findings, shards, settings, mapping, aliases and history. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";

import type {
  FieldRow,
  IndexDetails,
  Page,
  ShardColumn,
  ShardGrid,
} from "../../api/dashboard/responses.js";
import { commandLine } from "../../../common/base/text.js";
import { linkTo, withQuery } from "../address.js";
import { HistorySection } from "../cluster/timeline.js";
import { bytes, number } from "../format.js";
import { isNotFound, useList } from "../live.js";
import { Findings } from "../overview/health.js";
import { Find, usePages } from "../parts/paging.js";
import { Section } from "../parts/section.js";
import { type Column, PagedTable, ValueTable } from "../parts/table.js";
import { Actions, Facts, SearchLink, ShardLink, Status, When } from "../parts/widgets.js";
import { LifecycleSection } from "../streams/plans.js";
import { Copies } from "./copy.js";
import { activeCopiesText, IndexHealth } from "./index-list.js";

interface Props {
  readonly index: IndexDetails;
}

export function IndexPage({ name }: { readonly name: string }): JSX.Element {
  const live = useList<IndexDetails>(withQuery("index", { index: name }));
  const { value: index, failure } = live;
  return (
    <>
      <Section
        id="index"
        title={`Index ${name}`}
        command={commandLine`index show ${name}`}
        live={live}
      >
        {isNotFound(failure) && (
          <p>
            It may be among the <a href={linkTo("settings")}>deleted indices</a>.
          </p>
        )}
        {index !== undefined && <IndexFacts index={index} />}
        {index?.stream !== undefined && (
          <p>
            It belongs to the data stream <a href={linkTo("streams")}>{index.stream}</a>.
          </p>
        )}
        {index !== undefined && <Findings findings={index.findings} nowMs={index.nowMs} />}
        {index !== undefined && <Actions actions={actionsOf(index)} />}
      </Section>
      {index !== undefined && (
        <>
          {index.lifecycle && <LifecycleSection name={name} {...index.lifecycle} />}
          <ShardsSection index={index} />
          <Section
            id="index-settings"
            title="Settings"
            command={commandLine`index settings ${name}`}
          >
            <ValueTable caption="Settings" heads={["Setting", "Value"]} rows={index.settings} />
          </Section>
          <MappingSection index={index} />
          <AliasesSection index={index} />
        </>
      )}
      <HistorySection subject={{ index: name }} command={commandLine`shard moves ${name}`} />
    </>
  );
}

function IndexFacts({ index }: Props): JSX.Element {
  return (
    <Facts
      facts={[
        ["Health", <IndexHealth index={index} />],
        ["Usable copies", activeCopiesText(index)],
        ["Shards", number(index.shardsCount)],
        ["Replicas of each", number(index.replicasCount)],
        [
          "Documents",
          <>
            {number(index.docsCount)}{" "}
            {index.isOpen && <SearchLink page={index.searchPage} name={index.name} />}
          </>,
        ],
        ["Size of the primaries", bytes(index.primaryBytes)],
        ["Size with replicas", bytes(index.totalBytes)],
        ["Created", <When atMs={index.createdAtMs} nowMs={index.nowMs} />],
      ]}
    />
  );
}

function actionsOf({ name, isOpen, replicasCount }: IndexDetails): (readonly [string, string])[] {
  const replicas = `index.number_of_replicas=${String(replicasCount + 1)}`;
  return [
    ["Add a replica", commandLine`index settings ${name} ${replicas}`],
    isOpen
      ? ["Close it", commandLine`index close ${name}`]
      : ["Open it", commandLine`index open ${name}`],
    ["Delete it", commandLine`index delete ${name}`],
  ];
}

function ShardsSection({ index: { name } }: Props): JSX.Element {
  const live = usePages<ShardGrid>("shards", { index: name, order: "trouble" });
  const columns: Column<ShardColumn>[] = [
    { head: "Shard", cell: (shard) => <ShardLink indexName={name} shard={shard.number} /> },
    { head: "Documents", isNumber: true, cell: ({ docsCount }) => number(docsCount) },
    { head: "Size", isNumber: true, cell: (shard) => bytes(shard.bytes) },
    {
      head: "Copies",
      cell: (shard) => <Copies copies={shard.copies} indexName={name} shard={shard.number} />,
    },
  ];
  return (
    <Section id="shards" title="Shards" command={commandLine`index show ${name}`} live={live}>
      <PagedTable caption="Shards" live={live} columns={columns} empty="The index has no shards." />
    </Section>
  );
}

const fieldColumns: readonly Column<FieldRow>[] = [
  { head: "Field", cell: ({ name }) => name },
  { head: "Type", cell: ({ type }) => type },
  { head: "Origin", cell: originOf },
  { head: "Parameters", cell: ({ value }) => value || "–" },
];

function originOf({ guess }: FieldRow): JSX.Element | string {
  if (guess === "mixed") return <Status health="yellow" text="guessed, with mixed values" />;
  return guess === undefined ? "declared" : "guessed";
}

function MappingSection({ index: { name } }: Props): JSX.Element {
  const [find, setFind] = useState("");
  const live = usePages<Page<FieldRow>>("fields", { index: name, find });
  const { count = 0, size = 0 } = live.value ?? {};
  return (
    <Section id="mapping" title="Mapping" command={restCommand(name, "_mapping")} live={live}>
      {(count > size || find !== "") && (
        <div class="fields">
          <Find label="Find field" value={find} onFind={setFind} />
        </div>
      )}
      <PagedTable
        caption="Fields"
        live={live}
        columns={fieldColumns}
        empty={find === "" ? "The mapping has no fields." : "No field has this text in its name."}
      />
    </Section>
  );
}

function AliasesSection({ index: { name, aliases, aliasesCount } }: Props): JSX.Element {
  return (
    <Section id="aliases" title="Aliases" command={restCommand(name, "_alias")}>
      {aliasesCount === 0 ? (
        <p class="quiet">The index has no alias.</p>
      ) : (
        <ValueTable caption="Aliases" heads={["Alias", "Options"]} rows={aliases} />
      )}
      {aliasesCount > aliases.length && (
        <p class="quiet">
          These are the first {number(aliases.length)} of {number(aliasesCount)}.
        </p>
      )}
    </Section>
  );
}

function restCommand(indexName: string, part: string): string {
  return commandLine`api get ${linkTo(indexName, part).slice("#".length)}`;
}
