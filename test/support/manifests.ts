/** The Kubernetes objects of config/kubernetes/ as data, with as much of their shape as tests look at. */
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { parseAllDocuments } from "yaml";

/** A file or folder of this project. */
export function projectPath(path: string): string {
  return fileURLToPath(new URL(`../../${path}`, import.meta.url));
}

/** Where the chart is. */
export const chartFolder: string = projectPath("config/kubernetes");

/** The program that renders the chart. */
export const helm: string = globalThis.process.env["HELM"] ?? "helm";
/** Said by tests that cannot run it. */
export const noHelm = "needs Helm; HELM=/path/to/helm names it";

/** Labels, or what selects them. */
type Labels = Readonly<Record<string, string>>;

/** One variable of a container. */
interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly fieldRef?: { readonly fieldPath: string } };
}

/** A probe over HTTP. */
export interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string; readonly scheme?: string };
}

/** The container of a master. */
export interface Container {
  readonly image: string;
  readonly command?: readonly string[];
  readonly env: readonly Variable[];
  readonly envFrom?: readonly { readonly configMapRef: { readonly name: string } }[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumeMounts?: readonly { readonly name: string }[];
  readonly startupProbe: Probe;
  readonly livenessProbe: Probe;
  readonly readinessProbe: Probe;
  readonly lifecycle: { readonly preStop: { readonly exec: { readonly command: string[] } } };
}

/** A pod of masters. */
interface Pod {
  readonly serviceAccountName: string;
  readonly terminationGracePeriodSeconds: number;
  readonly securityContext: { readonly runAsUser: number; readonly runAsGroup: number };
  readonly volumes?: readonly { readonly name: string }[];
  readonly containers: readonly [Container];
}

/** One rule of a Role. */
export interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly verbs: readonly string[];
}

/** An object of any kind. */
export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels?: Labels };
  readonly data?: Readonly<Record<string, string>>;
  readonly rules?: readonly Rule[];
  readonly subjects?: readonly { readonly name: string }[];
  readonly roleRef?: { readonly name: string };
  readonly spec?: {
    readonly replicas?: number;
    readonly serviceName?: string;
    readonly clusterIP?: string;
    /** Of a Service the labels themselves. */
    readonly selector?: Labels | { readonly matchLabels: Labels };
    readonly ports?: readonly { readonly name: string; readonly targetPort: string }[];
    readonly template?: { readonly metadata: { readonly labels: Labels }; readonly spec: Pod };
  };
}

/** All objects of a text in YAML; throws what is wrong with it. */
export function manifestsOf(text: string): readonly Manifest[] {
  return parseAllDocuments(text).flatMap((document) => {
    const [problem] = document.errors;
    if (problem !== undefined) throw problem;
    const value = document.toJS() as Manifest | null;
    return value === null ? [] : [value];
  });
}

/** The objects of a rendering as the repository keeps it. */
export function renderedManifests(file: "kubernetes.yaml" | "raft.yaml"): readonly Manifest[] {
  return manifestsOf(readFileSync(`${chartFolder}/rendered/${file}`, "utf8"));
}

/** The pods of the masters in a rendering. */
export function mastersOf(manifests: readonly Manifest[]): {
  readonly workload: Manifest;
  readonly labels: Labels;
  readonly pod: Pod;
  readonly container: Container;
} {
  const [workload, ...more] = manifests.filter(({ spec }) => spec?.template !== undefined);
  const template = workload?.spec?.template;
  if (workload === undefined || template === undefined || more.length > 0) {
    throw new Error("a rendering has one workload");
  }
  const { labels } = template.metadata;
  return { workload, labels, pod: template.spec, container: template.spec.containers[0] };
}

/** The labels that an object selects pods by; undefined when it selects none. */
export function selectedBy(manifest: Manifest | undefined): Labels | undefined {
  const selector = manifest?.spec?.selector;
  if (selector === undefined) return undefined;
  return typeof selector["matchLabels"] === "object"
    ? selector["matchLabels"]
    : (selector as Labels);
}
