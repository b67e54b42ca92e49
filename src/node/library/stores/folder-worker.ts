/** Entry point of the thread for a repository in a folder. */
import { workerData } from "node:worker_threads";

import { folderStore } from "./folder-store.js";
import { serveStore } from "./serve-store.js";
import type { FolderTarget } from "./targets.js";

serveStore(folderStore(workerData as FolderTarget));
