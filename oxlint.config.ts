/**
 * Lint rules: the strict rules for TypeScript, size limits, and for the pure folders a ban on
 * everything that is not a function of its arguments.
 */
import { defineConfig } from "oxlint";

/** Synchronous code without I/O. tsconfig.pure.json has the same list. */
const pure = [
  "src/common/base/**/*.ts",
  "src/common/dates/date-{formats,patterns}.ts",
  "src/common/model/**/*.ts",
  "src/master/state/**/*.ts",
  "src/master/raft/**/*.ts",
  "src/node/search/words/**/*.ts",
  "src/master/placement/**/*.ts",
  "src/master/leader/health/liveness.ts",
  "src/master/leader/requests/keep-or-delete.ts",
  "src/master/leader/requests/shard-reconciler.ts",
];

const bannedEverywhere = [
  { selector: "ExportDefaultDeclaration", message: "Named exports only." },
  { selector: "ExportAllDeclaration", message: "No barrels: import from the file itself." },
  { selector: "TSEnumDeclaration", message: "Use a union of string literals." },
  { selector: "TSNonNullExpression", message: "Use assertDefined from common/base/assert.ts." },
  { selector: "Decorator", message: "No decorators." },
];

const bannedEnvironment = {
  selector: "MemberExpression[object.name='process'][property.name='env']",
  message: "Only src/common/config reads process.env.",
};

const bannedInPure = [
  { selector: ":function[async=true]", message: "Pure folders are synchronous." },
  { selector: "AwaitExpression", message: "Pure folders are synchronous." },
  { selector: "ForOfStatement[await=true]", message: "Pure folders are synchronous." },
  {
    selector: "MemberExpression[object.name='Math'][property.name='random']",
    message: "Take a Random from common/base/random.ts.",
  },
  { selector: "ImportExpression", message: "Pure folders import statically." },
];

const bannedGlobalsInPure = [
  "Promise",
  "Date",
  "Intl",
  "Buffer",
  "process",
  "console",
  "performance",
  "crypto",
  "TextEncoder",
  "TextDecoder",
  "setTimeout",
  "setInterval",
  "setImmediate",
  "queueMicrotask",
  "WeakRef",
  "FinalizationRegistry",
].map((name) => ({ name, message: "Pure folders are functions of their arguments." }));

const strictTypeRules = `
  await-thenable no-array-delete no-base-to-string no-confusing-void-expression no-deprecated
  no-duplicate-enum-values no-duplicate-type-constituents no-dynamic-delete no-empty-object-type
  no-explicit-any no-extra-non-null-assertion no-extraneous-class no-for-in-array
  no-generated-empty-object-type no-implied-eval no-invalid-void-type no-meaningless-void-operator
  no-misused-new no-misused-promises no-misused-spread no-mixed-enums no-namespace
  no-non-null-asserted-nullish-coalescing no-non-null-asserted-optional-chain
  no-non-null-assertion no-redundant-type-constituents no-require-imports no-this-alias
  no-unnecessary-boolean-literal-compare no-unnecessary-condition
  no-unnecessary-template-expression no-unnecessary-type-arguments no-unnecessary-type-assertion
  no-unnecessary-type-constraint no-unnecessary-type-conversion no-unnecessary-type-parameters
  no-unsafe-argument no-unsafe-assignment no-unsafe-call no-unsafe-declaration-merging
  no-unsafe-enum-comparison no-unsafe-function-type no-unsafe-member-access no-unsafe-return
  no-unsafe-unary-minus no-useless-default-assignment no-wrapper-object-types only-throw-error
  prefer-as-const prefer-literal-enum-member prefer-namespace-keyword prefer-promise-reject-errors
  prefer-reduce-type-parameter prefer-return-this-type related-getter-setter-pairs require-await
  triple-slash-reference unbound-method unified-signatures use-unknown-in-catch-callback-variable
`
  .trim()
  .split(/\s+/);

const lines = (max: number) => ["error", { max, skipBlankLines: true, skipComments: true }];
const banned = (...selectors: object[]) => ({
  "eslint-js/no-restricted-syntax": ["error", ...bannedEverywhere, ...selectors],
});

const rules = {
  "max-lines-per-function": lines(70),
  "max-lines": lines(500),
  "max-params": ["error", { max: 4 }],
  complexity: ["error", 15],
  "max-depth": ["error", 4],

  ...banned(bannedEnvironment),
  eqeqeq: "error",
  "no-array-constructor": "error",
  "no-console": "error",
  "no-unused-expressions": "error",
  "no-unused-vars": ["error", { argsIgnorePattern: "^_" }],
  "no-useless-constructor": "error",
  "no-var": "error",
  "prefer-const": "error",
  "prefer-rest-params": "error",
  "prefer-spread": "error",

  ...Object.fromEntries(strictTypeRules.map((name) => [`typescript/${name}`, "error"])),
  "typescript/ban-ts-comment": ["error", { minimumDescriptionLength: 10 }],
  "typescript/no-floating-promises": ["error", { ignoreVoid: false }],
  "typescript/restrict-plus-operands": [
    "error",
    {
      allowAny: false,
      allowBoolean: false,
      allowNullish: false,
      allowNumberAndString: false,
      allowRegExp: false,
    },
  ],
  "typescript/restrict-template-expressions": ["error", { allowNumber: true, allowBoolean: true }],
  "typescript/return-await": ["error", "error-handling-correctness-only"],
  "typescript/consistent-type-imports": [
    "error",
    { fixStyle: "separate-type-imports", disallowTypeAnnotations: true },
  ],
  "typescript/switch-exhaustiveness-check": [
    "error",
    { considerDefaultExhaustiveForUnions: true, requireDefaultForNonUnion: true },
  ],
  "typescript/explicit-function-return-type": ["error", { allowExpressions: true }],
};

export default defineConfig({
  plugins: ["typescript"],
  jsPlugins: [{ name: "eslint-js", specifier: "oxlint-plugin-eslint" }],
  categories: { correctness: "off" },
  options: { typeAware: true, reportUnusedDisableDirectives: "error" },
  env: { builtin: true, node: true },
  ignorePatterns: ["src/common/generated/"],
  overrides: [
    { files: ["src/**/*.{ts,tsx}", "test/**/*.ts"], rules },
    { files: ["src/common/config/**/*.ts"], rules: banned() },
    {
      // search/ uses zstd and buffers, so it needs the types of Node.js.
      files: [...pure, "src/node/search/**/*.ts"],
      excludeFiles: ["src/master/placement/threads/**"],
      rules: {
        ...banned(bannedEnvironment, ...bannedInPure),
        "no-restricted-globals": ["error", ...bannedGlobalsInPure],
      },
    },
    // A `describe` block is a list of tests, so its length has no limit.
    {
      files: ["test/**/*.ts"],
      rules: { "max-lines": lines(800), "max-lines-per-function": "off" },
    },
    {
      files: [
        "src/tools/demo/**/*.ts",
        "test/bench/**/*.ts",
        "test/{compatibility,faults}/*/main.ts",
        "test/fixtures/make.ts",
      ],
      rules: { "no-console": "off" },
    },
  ],
});
