/** Root component of the web dashboard: its status bar, its sections and the login form. */
import type { JSX } from "preact";
import { useEffect, useId, useState } from "preact/hooks";

import type { Overview } from "../api/dashboard/responses.js";
import { DataNodesSection } from "./data-nodes.js";
import { headingColours, HealthSection, showInTab } from "./health.js";
import { HistorySection } from "./history.js";
import { IndicesSection } from "./indices.js";
import { LatencySection } from "./latency.js";
import { hasToken, isDenial, keepToken, type Live, type Refusal, useOverview } from "./live.js";
import { MastersSection } from "./masters.js";
import { MovesSection } from "./moves.js";
import { Command, Status } from "./parts.js";
import { UnassignedSection } from "./unassigned.js";
import { durationText } from "../base/text.js";

const sections = [
  ["health", "Health"],
  ["masters", "Masters"],
  ["nodes", "Data nodes"],
  ["shards", "Shards"],
  ["moves", "Moves"],
  ["unassigned", "Unassigned"],
  ["history", "History"],
  ["latency", "Latency"],
] as const;

export function App(): JSX.Element {
  const [attempt, setAttempt] = useState(0);
  const live = useOverview(attempt);
  const { value, failure } = live;
  useEffect(() => {
    if (value !== undefined) showInTab(value, nameOf(value));
  }, [value]);
  if (isDenial(failure)) {
    return (
      <main>
        <SignIn
          refusal={failure}
          onToken={() => {
            setAttempt((count) => count + 1);
          }}
        />
      </main>
    );
  }
  return (
    <>
      <a class="skip" href="#health">
        Skip to health
      </a>
      <TopBar live={live} />
      <main>
        {value === undefined ? (
          <p class="quiet">{failure === undefined ? "Loading …" : failure.message}</p>
        ) : (
          <Sections overview={value} />
        )}
      </main>
    </>
  );
}

function Sections({ overview }: { readonly overview: Overview }): JSX.Element {
  return (
    <>
      <HealthSection overview={overview} />
      <MastersSection overview={overview} />
      <DataNodesSection totals={overview.nodes} />
      <IndicesSection />
      <MovesSection />
      <UnassignedSection />
      <HistorySection />
      <LatencySection totals={overview.nodes} />
    </>
  );
}

function TopBar({ live }: { readonly live: Live<Overview> }): JSX.Element {
  const { value } = live;
  return (
    <div class="top">
      <h1>{value === undefined ? "Quidditch" : nameOf(value)}</h1>
      {value !== undefined && (
        <Status health={headingColours[value.heading]} text={value.heading} />
      )}
      <nav aria-label="Sections">
        {sections.map(([id, title]) => (
          <a key={id} href={`#${id}`}>
            {title}
          </a>
        ))}
      </nav>
      <Connection live={live} />
    </div>
  );
}

function Connection({ live }: { readonly live: Live<Overview> }): JSX.Element {
  const { value, failure, atMs } = live;
  const [, setTick] = useState(0);
  const isDown = failure !== undefined;
  useEffect(() => {
    if (!isDown) return undefined;
    const timer = setInterval(setTick, 1_000, (count: number) => count + 1);
    return () => {
      clearInterval(timer);
    };
  }, [isDown]);
  if (isDown) {
    const age = atMs === 0 ? "" : ` for ${durationText(Date.now() - atMs)}`;
    return <Status health="red" text={`No response from this master${age}; retrying`} />;
  }
  const by = value === undefined || value.answeredBy === "" ? "" : ` from ${value.answeredBy}`;
  return <span class="quiet">{value === undefined ? "" : `Live${by}`}</span>;
}

function nameOf({ clusterName, clusterUuid }: Overview): string {
  return clusterName || clusterUuid || "Quidditch";
}

/** Form for the access token of users without a certificate. */
function SignIn(props: { readonly refusal: Refusal; readonly onToken: () => void }): JSX.Element {
  const [token, setToken] = useState("");
  const id = useId();
  return (
    <section aria-labelledby={`${id}-title`} class="sign-in">
      <h2 id={`${id}-title`}>This master requires a login</h2>
      <p role={hasToken() ? "alert" : undefined}>{props.refusal.message}</p>
      <div class="fields">
        <label for={id}>Access token</label>
        <input
          id={id}
          type="password"
          autocomplete="off"
          value={token}
          onInput={(event) => {
            setToken(event.currentTarget.value.trim());
          }}
          onKeyDown={(event) => {
            if (event.key === "Enter" && token !== "") submit();
          }}
        />
        <button type="button" disabled={token === ""} onClick={submit}>
          Open the dashboard
        </button>
      </div>
      <p class="quiet">
        The token is kept only until you close this tab. To create a read-only token:
        <br />
        <Command line="token create NAME --role reader" />
      </p>
    </section>
  );

  function submit(): void {
    keepToken(token);
    props.onToken();
  }
}
