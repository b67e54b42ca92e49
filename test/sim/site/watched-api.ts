/** Lets faults select single writes of a master to the log and to its snapshots. */
import type { KubeApi } from "../../../src/master/kubernetes/client/types.js";
import type { ModelClient } from "../../support/kubernetes/model-client.js";
import { isReserved } from "../disaster/stored-objects.js";
import type { EventLoop } from "../event-loop.js";
import type { SiteMaster } from "./site-master.js";
import type { SiteContext, WriteKind } from "./site-context.js";

const logPaths = /\/quidditch(?:logs|snapshots)/;

export function watchedApi(
  client: ModelClient,
  {
    site,
    master,
    loop,
  }: { readonly site: SiteContext; readonly master: SiteMaster; readonly loop: EventLoop },
): KubeApi {
  return {
    call: (method, path, options) => {
      // The error handlers of a killed process still run, but must not send requests.
      if (loop.hasEnded) return new Promise(() => undefined);
      if (method !== "GET" && logPaths.test(path)) {
        master.onApiWrite();
        client.injectIntoNextCall(site.faultOfWrite(master, kindOf(path, options.body)));
      }
      return client.call(method, path, options);
    },
    watch: (path, from, sink) => client.watch(path, from, sink),
    close: () => {
      client.close();
    },
  };
}

function kindOf(path: string, body: unknown): WriteKind {
  if (path.includes("/quidditchsnapshots")) return "snapshot";
  return isReserved((body as { readonly spec: unknown }).spec) ? "reservation" : "position";
}
