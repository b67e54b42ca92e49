/**
 * Reads the Kubernetes objects that the Helm chart in config/kubernetes/ renders, for the packaging
 * tests. The types have only the fields that these tests use.
 */
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { parseAllDocuments } from "yaml";

export function projectPath(path: string): string {
  return fileURLToPath(new URL(`../../${path}`, import.meta.url));
}

export const chartFolder: string = projectPath("config/kubernetes");

export const helmExecutable: string = globalThis.process.env["HELM"] ?? "helm";
export const helmMissingReason = "needs Helm; HELM=/path/to/helm names it";

type Labels = Readonly<Record<string, string>>;

interface EnvVar {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly fieldRef?: { readonly fieldPath: string } };
}

export interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string; readonly scheme?: string };
}

export interface Container {
  readonly image: string;
  readonly command?: readonly string[];
  readonly env: readonly EnvVar[];
  readonly envFrom?: readonly { readonly configMapRef: { readonly name: string } }[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumeMounts?: readonly { readonly name: string }[];
  readonly startupProbe: Probe;
  readonly livenessProbe: Probe;
  readonly readinessProbe: Probe;
  readonly lifecycle: { readonly preStop: { readonly exec: { readonly command: string[] } } };
}

interface PodSpec {
  readonly serviceAccountName: string;
  readonly terminationGracePeriodSeconds: number;
  readonly securityContext: { readonly runAsUser: number; readonly runAsGroup: number };
  readonly volumes?: readonly { readonly name: string }[];
  readonly containers: readonly [Container];
}

export interface RbacRule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly verbs: readonly string[];
}

export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels?: Labels };
  readonly data?: Readonly<Record<string, string>>;
  readonly rules?: readonly RbacRule[];
  readonly subjects?: readonly { readonly name: string }[];
  readonly roleRef?: { readonly name: string };
  readonly spec?: {
    readonly replicas?: number;
    readonly serviceName?: string;
    readonly clusterIP?: string;
    /** A Service has plain labels, and a workload has `matchLabels`. */
    readonly selector?: Labels | { readonly matchLabels: Labels };
    readonly ports?: readonly { readonly name: string; readonly targetPort: string }[];
    readonly template?: { readonly metadata: { readonly labels: Labels }; readonly spec: PodSpec };
  };
}

/** Parses all objects in a YAML text, and skips empty documents. Throws on invalid YAML. */
export function manifestsOf(text: string): readonly Manifest[] {
  return parseAllDocuments(text).flatMap((document) => {
    const [error] = document.errors;
    if (error !== undefined) throw error;
    const value = document.toJS() as Manifest | null;
    return value === null ? [] : [value];
  });
}

/** Reads the checked-in Helm output for one backend: the Kubernetes API or Raft. */
export function renderedManifests(file: "kubernetes.yaml" | "raft.yaml"): readonly Manifest[] {
  return manifestsOf(readFileSync(`${chartFolder}/rendered/${file}`, "utf8"));
}

/** Returns the workload (object with a pod template) of the masters. It must be the only one. */
export function masterWorkloadOf(manifests: readonly Manifest[]): {
  readonly workload: Manifest;
  readonly labels: Labels;
  readonly pod: PodSpec;
  readonly container: Container;
} {
  const [workload, ...others] = manifests.filter(({ spec }) => spec?.template !== undefined);
  const template = workload?.spec?.template;
  if (workload === undefined || template === undefined || others.length > 0) {
    throw new Error("expected exactly one workload");
  }
  const { labels } = template.metadata;
  return { workload, labels, pod: template.spec, container: template.spec.containers[0] };
}

export function podSelectorOf(manifest: Manifest | undefined): Labels | undefined {
  const selector = manifest?.spec?.selector;
  if (selector === undefined) return undefined;
  return typeof selector["matchLabels"] === "object"
    ? selector["matchLabels"]
    : (selector as Labels);
}
