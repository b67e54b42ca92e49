/** The page with the changed cluster settings, the deleted indices and the backups. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";

import type { DeletedIndexRow, Overview, Page, SettingRow } from "../../api/dashboard/responses.js";
import { commandLine, durationText } from "../../../common/base/text.js";
import { linkTo, withQuery } from "../address.js";
import { counted, readable } from "../format.js";
import { Find, usePages } from "../parts/paging.js";
import { Section } from "../parts/section.js";
import { type Column, PagedTable } from "../parts/table.js";
import { IndexLink, Status, When } from "../parts/widgets.js";
import { SnapshotsSection } from "./snapshots.js";
import { Command } from "../../../common/page/command.js";

const settingColumns: readonly Column<SettingRow>[] = [
  { head: "Setting", cell: ({ name }) => name },
  {
    head: "Value",
    cell: ({ value, defaultValue }) => [
      value || "–",
      <small>default: {readable(defaultValue) || "not set"}</small>,
    ],
  },
  {
    head: "Changed",
    cell: ({ change }, nowMs) =>
      change === null
        ? "–"
        : [<When atMs={change.atMs} nowMs={nowMs} />, <small>by {change.owner}</small>],
  },
  {
    head: "Expires",
    cell: ({ expiry }, nowMs) =>
      expiry === null
        ? "never"
        : [
            `in ${durationText(expiry.atMs - nowMs)}`,
            <small>then: {readable(expiry.value) || "not set"}</small>,
          ],
  },
  { head: "To reset", cell: ({ name }) => <Command line={commandLine`settings unset ${name}`} /> },
];

const deletedColumns: readonly Column<DeletedIndexRow>[] = [
  { head: "Index", cell: ({ name }) => <IndexLink name={name} /> },
  { head: "Deleted", cell: ({ deletedAtMs }, nowMs) => <When atMs={deletedAtMs} nowMs={nowMs} /> },
  {
    head: "Kept for",
    cell: ({ keptUntilMs }, nowMs) => `${durationText(keptUntilMs - nowMs)} more`,
  },
  {
    head: "Shards",
    cell: ({ shardsCount, unavailableCount }) =>
      unavailableCount === 0 ? (
        counted(shardsCount, "shard")
      ) : (
        <Status health="yellow" text={`${counted(unavailableCount, "shard")} on no running node`} />
      ),
  },
  { head: "To restore", cell: ({ restoreCommand }) => <Command line={restoreCommand} /> },
];

export function SettingsPage({ overview }: { readonly overview: Overview }): JSX.Element {
  return (
    <>
      <SettingsSection />
      <DeletedSection />
      <SnapshotsSection overview={overview} />
      <BackupSection overview={overview} />
    </>
  );
}

function SettingsSection(): JSX.Element {
  const live = usePages<Page<SettingRow>>("settings");
  return (
    <Section id="settings" title="Changed settings" command="settings get" live={live}>
      <PagedTable
        caption="Changed settings"
        live={live}
        columns={settingColumns}
        empty="All cluster settings have their defaults."
      />
      <p class="quiet">
        The <a href={withQuery(linkTo("timeline"), { kind: "setting" })}>timeline</a> has the
        earlier values.
      </p>
    </Section>
  );
}

function DeletedSection(): JSX.Element {
  const [find, setFind] = useState("");
  const live = usePages<Page<DeletedIndexRow>>("deleted", { find });
  const { count = 0, size = 0 } = live.value ?? {};
  return (
    <Section id="deleted" title="Deleted indices" command="index deleted" live={live}>
      {(count > size || find !== "") && (
        <div class="fields">
          <Find label="Find index" value={find} onFind={setFind} />
        </div>
      )}
      <PagedTable
        caption="Deleted indices"
        live={live}
        columns={deletedColumns}
        empty={
          find === "" ? "No deleted index can be restored." : "No deleted index matches this text."
        }
      />
    </Section>
  );
}

function BackupSection({ overview }: { readonly overview: Overview }): JSX.Element {
  const { lastBackup, version, nowMs } = overview;
  // Recording the backup is itself a change.
  const changesCount = version - (lastBackup?.version ?? 0) - 1;
  return (
    <Section id="backup" title="Last backup" command="backup create DIR">
      {lastBackup === null ? (
        <p>No backup of the cluster state is recorded.</p>
      ) : (
        <p>
          <When atMs={lastBackup.atMs} nowMs={nowMs} />, {durationText(nowMs - lastBackup.atMs)}{" "}
          ago. Since then, the cluster state has had {counted(changesCount, "change")}.
        </p>
      )}
      <p class="quiet">A backup has the cluster state, but no documents.</p>
    </Section>
  );
}
