/** Inspecting and opening a log give the same diagnosis for a changed byte. */
import { describe, expect, it } from "vitest";
import { assertDefined } from "../../../../src/common/base/assert.js";
import { createRandom } from "../../../../src/common/base/random.js";
import { openSmallLog, diskWithLog } from "../../../support/storage/wal-fixtures.js";
import { inspected, segmentPath } from "../../../support/storage/wal-inspection.js";

describe("inspecting a write-ahead log", () => {
  it("diagnoses a changed byte in the same way as opening the log does", () => {
    const disk = diskWithLog();
    const random = createRandom(4);
    const rows = new Set<string>();
    for (const order of [0, 1, 2, -1]) {
      const path = segmentPath(disk, order);
      const { byteLength } = disk.bytesOf(path);
      for (let at = random.below(7); at < byteLength; at += 1 + random.below(60)) {
        const damaged = disk.restart();
        damaged.damage(path, (bytes) => {
          bytes[at] = (bytes[at] ?? 0) ^ (1 << random.below(8));
          return bytes;
        });
        const found = inspected(damaged);
        expect(found.decision).not.toBe("open");
        const judged = found.findings.find(({ fact }) => fact === found.row);
        expect(() => openSmallLog(damaged)).toThrow(judged?.expected ?? "no finding");
        rows.add(found.row);
        const [finding] = found.findings.filter(({ file }) => file === path);
        const distance = at - assertDefined(finding, "the file is named").offset;
        expect(Math.abs(distance)).toBeLessThan(byteLength);
      }
    }
    const wanted = ["foreignTail", "headerDamaged", "laterWritten", "sealedDamaged"];
    expect([...rows].sort()).toEqual(wanted);
  });
});
