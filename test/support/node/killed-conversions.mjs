/**
 * A program that converts copies of a store, and halts each conversion one step later than the one
 * before. Once a conversion is complete, it kills itself with all files open. Its arguments are the
 * store and a folder for the copies. It prints the last acknowledged round of each copy as JSON.
 */
import { cpSync, writeSync } from "node:fs";
import { join } from "node:path";
import { beforeEachStep, convertingEngine, convertUnderWrites } from "./converted-store.js";

const [source, parent] = process.argv.slice(2);
const engine = convertingEngine();
const rounds = {};
for (let step = 0, isHalted = true; isHalted; step++) {
  const folder = join(parent, `${step}/`);
  cpSync(source, folder, { recursive: true });
  const store = await engine.open(folder);
  const halted = Promise.withResolvers();
  let stepsLeft = step;
  beforeEachStep((path) => {
    if (!path.startsWith(folder) || stepsLeft-- > 0) return undefined;
    halted.resolve(true);
    return Promise.withResolvers().promise;
  });
  rounds[folder] = 0;
  const converted = convertUnderWrites(store, (round) => {
    rounds[folder] = round;
    if (stepsLeft < 0) throw new Error("a halted copy needs no more writes");
  });
  isHalted = await Promise.race([halted.promise, converted]);
}
writeSync(1, JSON.stringify(rounds));
process.kill(process.pid, "SIGKILL");
