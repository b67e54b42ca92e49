/** Root component of the web dashboard. It chooses the page for the address. */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import type { Overview } from "../api/dashboard/responses.js";
import { type Address, useAddress } from "./address.js";
import { LatencySection } from "./cluster/latency.js";
import { MastersSection } from "./cluster/masters.js";
import { SettingsPage } from "./cluster/settings.js";
import { TimelinePage } from "./cluster/timeline.js";
import { timeZoneText } from "../../common/page/time-zone.js";
import { IndicesPage } from "./indices/index-list.js";
import { IndexPage } from "./indices/index-page.js";
import { RecoveriesSection } from "./indices/recoveries.js";
import { ShardPage } from "./indices/shard-page.js";
import { UnassignedSection } from "./indices/unassigned.js";
import { isDenial, useOverview, useRunningTime } from "./live.js";
import { NodesPage } from "./nodes/node-list.js";
import { NodePage } from "./nodes/node-page.js";
import { HealthSection, showInTab } from "./overview/health.js";
import { OverviewPage } from "./overview/overview-page.js";
import { IsOld } from "./parts/section.js";
import { SignIn } from "../../common/page/sign-in.js";
import { StreamsPage } from "./streams/stream-list.js";
import { nameOf, oldDataText, TopBar } from "./top-bar.js";

export function App(): JSX.Element {
  const [attempt, setAttempt] = useState(0);
  const live = useOverview(attempt);
  const overview = useRunningTime(live);
  const address = useAddress();
  const main = useRef<HTMLElement>(null);
  const { value, failure } = live;
  useEffect(() => {
    if (value !== undefined) showInTab(value, nameOf(value));
  }, [value]);
  if (isDenial(failure)) {
    const retry = (): void => {
      setAttempt((count) => count + 1);
    };
    return (
      <main>
        <SignIn
          command="token create NAME --role reader"
          title="This master requires a login"
          action="Open the dashboard"
          refusal={failure}
          onToken={retry}
        />
      </main>
    );
  }
  const skip = (): void => main.current?.focus();
  const oldText = oldDataText(live);
  return (
    <>
      <header class="top">
        <button type="button" class="skip" onClick={skip}>
          Skip to the content
        </button>
        <TopBar live={live} page={address.parts[0] ?? ""} />
      </header>
      <main ref={main} tabIndex={-1}>
        {oldText !== "" && (
          <p class="old-data" role="alert">
            {oldText}
          </p>
        )}
        {overview === undefined && (
          <p class="quiet" aria-busy={failure === undefined}>
            {failure?.message ?? "Loading …"}
          </p>
        )}
        <IsOld.Provider value={oldText !== ""}>
          <Page key={address.visit} address={address} overview={overview} />
        </IsOld.Provider>
      </main>
      <footer class="quiet">
        Times are in the time zone of this browser, which is now {timeZoneText()}. This page changes
        nothing: it shows the command for each action.
      </footer>
    </>
  );
}

/** The pages that need no overview load their data at the same time as it. */
function Page(props: {
  readonly address: Address;
  readonly overview: Overview | undefined;
}): JSX.Element | undefined {
  const { address, overview } = props;
  const [page = "", name, shard] = address.parts;
  // Empty lists would suggest that the cluster has lost its nodes and indices.
  if (overview?.clusterUuid === "") return <HealthSection overview={overview} />;
  if (page === "nodes" && name !== undefined) return <NodePage nodeId={name} />;
  if (page === "streams") return <StreamsPage />;
  if (page === "timeline") return <TimelinePage query={address.query} />;
  if (page !== "indices") return overview && <PageOfCluster page={page} overview={overview} />;
  if (name === undefined) return <IndicesPage />;
  return shard === undefined ? (
    <IndexPage name={name} />
  ) : (
    <ShardPage indexName={name} shard={shard} />
  );
}

function PageOfCluster(props: { readonly page: string; readonly overview: Overview }): JSX.Element {
  const { page, overview } = props;
  switch (page) {
    case "":
      return <OverviewPage overview={overview} />;
    case "nodes":
      return <NodesPage totals={overview.nodes} />;
    case "recoveries":
      return (
        <>
          <UnassignedSection />
          <RecoveriesSection />
        </>
      );
    case "masters":
      return (
        <>
          <MastersSection overview={overview} />
          <LatencySection totals={overview.nodes} />
        </>
      );
    case "settings":
      return <SettingsPage overview={overview} />;
    default:
      return <p class="failure">The dashboard has no page with this address. Choose one above.</p>;
  }
}
