/** Entry point of the thread for a repository in a bucket. No other thread loads the AWS SDK. */
import { workerData } from "node:worker_threads";

import { S3Store } from "./s3-store.js";
import { serveStore } from "./serve-store.js";
import type { S3Target } from "./targets.js";

serveStore(new S3Store(workerData as S3Target));
