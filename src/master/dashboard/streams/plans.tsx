/** The coming steps of lifecycle policies: all steps of one index, and the next ones of a stream. */
import type { JSX } from "preact";

import type { IndexPlan, IndexPlans, PlannedStep } from "../../api/dashboard/responses.js";
import { commandLine, durationText } from "../../../common/base/text.js";
import { withQuery } from "../address.js";
import { readable, sentences } from "../format.js";
import { useList } from "../live.js";
import { Section } from "../parts/section.js";
import { type Column, Table } from "../parts/table.js";
import { Actions, IndexLink, Status, When } from "../parts/widgets.js";

const stepColumns: readonly Column<PlannedStep>[] = [
  { head: "Step", cell: (step) => <StepText step={step} /> },
  { head: "Time", cell: timeOf },
];

export function LifecycleSection(props: {
  readonly name: string;
  readonly policy: string;
  readonly state: string;
}): JSX.Element {
  const { name, policy, state } = props;
  const live = useList<IndexPlans>(withQuery("lifecycle", { index: name }));
  const { plans = [], problem = "", nowMs = 0 } = live.value ?? {};
  const [plan] = plans;
  const command = commandLine`lifecycle plan ${name}`;
  return (
    <Section id="lifecycle" title="Lifecycle" command={command} live={live}>
      <p>
        Policy {policy}, state {state}. {plan !== undefined && <WaitText plan={plan} />}
      </p>
      <PlanProblem problem={problem} />
      {plan !== undefined && plan.steps.length > 0 && (
        <>
          <Table caption="Coming steps" columns={stepColumns} rows={plan.steps} nowMs={nowMs} />
          {plan.finalWait !== "" && <p>{sentences([`then: ${plan.finalWait}`])}</p>}
        </>
      )}
      <Actions actions={[["Detach the policy", commandLine`lifecycle remove ${name}`]]} />
    </Section>
  );
}

const nextColumns: readonly Column<IndexPlan>[] = [
  { head: "Index", cell: ({ indexName }) => <IndexLink name={indexName} /> },
  {
    head: "Next step",
    cell: (plan) => {
      const step = nextStepOf(plan);
      return step === undefined ? <WaitText plan={plan} /> : <StepText step={step} />;
    },
  },
  { head: "Time", cell: (plan, nowMs) => timeOf(nextStepOf(plan), nowMs) },
];

export function NextSteps(props: {
  readonly stream: string;
  readonly plans: readonly IndexPlan[];
  readonly nowMs: number;
}): JSX.Element {
  const { stream, plans, nowMs } = props;
  return (
    <Table caption={`Next steps of ${stream}`} columns={nextColumns} rows={plans} nowMs={nowMs} />
  );
}

export function PlanProblem({ problem }: { readonly problem: string }): JSX.Element | null {
  return problem === "" ? null : <p class="quiet">The coming steps are not known: {problem}.</p>;
}

function isHalted({ status }: IndexPlan): boolean {
  return status === "blocked" || status === "paused";
}

/** Joins the steps with the same time, so that a snapshot does not hide the deletion after it. */
function nextStepOf(plan: IndexPlan): PlannedStep | undefined {
  const [first] = plan.steps;
  if (first === undefined || isHalted(plan)) return undefined;
  if (first.atMs === null) return first;
  const steps = plan.steps.filter(({ atMs }) => atMs === first.atMs);
  const problem = steps.find((step) => step.problem !== "")?.problem ?? "";
  return { ...first, text: steps.map(({ text }) => text).join(", "), problem };
}

function WaitText({ plan }: { readonly plan: IndexPlan }): JSX.Element {
  return (
    <>
      {isHalted(plan) && <Status health="yellow" text={plan.status} />}{" "}
      {sentences([plan.message, plan.remedy].filter(Boolean))}
    </>
  );
}

function StepText({ step: { text, problem } }: { readonly step: PlannedStep }): JSX.Element {
  return (
    <>
      {readable(text)}
      {problem !== "" && (
        <div class="step-problem">
          <Status health="yellow" text="not possible now:" /> {readable(problem)}
        </div>
      )}
    </>
  );
}

function timeOf(step: PlannedStep | undefined, nowMs: number): JSX.Element | string {
  if (step === undefined) return "–";
  const { atMs, afterMs, condition, earlierIf } = step;
  if (condition !== "") {
    return `${readable(condition)}${afterMs === 0 ? "" : `; then in ${durationText(afterMs)}`}`;
  }
  const earlier = earlierIf === "" ? "" : `, or earlier at ${earlierIf}`;
  if (atMs === null) return `${durationText(afterMs)} after that condition is met${earlier}`;
  return (
    <>
      <When atMs={atMs} nowMs={nowMs} /> (
      {atMs > nowMs ? `in ${durationText(atMs - nowMs)}` : "now"}){earlier}
    </>
  );
}
