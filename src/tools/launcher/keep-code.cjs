/**
 * Saves the V8 code cache of a program in dist/ when that program exits. rehearse.mjs preloads this
 * file during the build, so that run-bundle.cjs compiles the program with the subclass below. V8
 * compiles functions at their first call, so without the cache, each start would compile them
 * again.
 */
"use strict";
const vm = require("node:vm");
const { keepCode } = require("./run-bundle.cjs");

vm.Script = class extends vm.Script {
  constructor(source, options) {
    super(source, options);
    process.once("exit", () => keepCode(options.filename, this));
  }
};
