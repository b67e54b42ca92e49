/**
 * The resource types of the fake Kubernetes API server (model-server.ts): the project's
 * CustomResourceDefinitions (CRDs), and the built-in types that masters use.
 */
import { readdirSync, readFileSync } from "node:fs";
import { parse } from "yaml";
import type { Schema } from "./schema.js";

export interface Resource {
  /** API group and version as a URL path, such as `apis/quidditch.io/v1`. */
  readonly groupVersionPath: string;
  readonly plural: string;
  readonly kind: string;
  /** Undefined for built-in kinds, which are stored without validation. */
  readonly schema: Schema | undefined;
  readonly hasStatus: boolean; // True if the type has the subresource `/status`.
}

interface CustomResourceDefinition {
  readonly spec: {
    readonly group: string;
    readonly names: { readonly kind: string; readonly plural: string };
    readonly versions: readonly {
      readonly name: string;
      readonly subresources?: { readonly status?: object };
      readonly schema: { readonly openAPIV3Schema: Schema };
    }[];
  };
}

const crdFolder = new URL("../../../config/kubernetes/crds/", import.meta.url);

export function crdTexts(): readonly string[] {
  const files = readdirSync(crdFolder).filter((name) => name.endsWith(".yaml"));
  return files.sort().map((name) => readFileSync(new URL(name, crdFolder), "utf8"));
}

/** Returns one resource type for each version in the CRD. */
function customResources(crdText: string): Resource[] {
  const { group, names, versions } = (parse(crdText) as CustomResourceDefinition).spec;
  return versions.map(({ name, subresources, schema }) => ({
    groupVersionPath: `apis/${group}/${name}`,
    plural: names.plural,
    kind: names.kind,
    schema: schema.openAPIV3Schema,
    hasStatus: subresources?.status !== undefined,
  }));
}

function builtIn(path: string, plural: string, kind: string): Resource {
  return { groupVersionPath: path, plural, kind, schema: undefined, hasStatus: false };
}

export const resources: readonly Resource[] = [
  ...crdTexts().flatMap(customResources),
  builtIn("apis/coordination.k8s.io/v1", "leases", "Lease"),
  builtIn("api/v1", "events", "Event"),
];
