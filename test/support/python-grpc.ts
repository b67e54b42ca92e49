/** Generates Python gRPC stubs from proto/ with Debian's protoc, for tests of Python clients. */
import { execFile } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { TestContext } from "vitest";

const runProgram = promisify(execFile);
const protoc = "/usr/bin/protoc";
const grpcPlugin = "/usr/bin/grpc_python_plugin";
const protoFolder = fileURLToPath(new URL("../../proto", import.meta.url));

export const python = "/usr/bin/python3";

export const pythonProgramsFolder: string = fileURLToPath(
  new URL("../e2e/python", import.meta.url),
);

export async function skipWithoutPythonGrpc(context: TestContext): Promise<void> {
  const hasCompiler = existsSync(protoc) && existsSync(grpcPlugin);
  const hasModules = runProgram(python, ["-c", "import grpc, google.protobuf"]).then(
    () => true,
    () => false,
  );
  if (!hasCompiler || !(await hasModules)) {
    context.skip("needs Debian's python3-grpcio, protobuf-compiler and protobuf-compiler-grpc");
  }
}

/** Compiles the .proto `files` into the new folder `<directory>/stubs`, and returns that path. */
export async function makePythonStubs(
  directory: string,
  files: readonly string[],
): Promise<string> {
  const stubFolder = join(directory, "stubs");
  mkdirSync(stubFolder);
  const outputFlags = [`--python_out=${stubFolder}`, `--grpc_out=${stubFolder}`];
  // /usr/include has google/protobuf/*.proto.
  const includeFlags = [`-I${protoFolder}`, `-I${pythonProgramsFolder}`, "-I/usr/include"];
  const pluginFlag = `--plugin=protoc-gen-grpc=${grpcPlugin}`;
  await runProgram(protoc, [pluginFlag, ...outputFlags, ...includeFlags, ...files]);
  return stubFolder;
}
