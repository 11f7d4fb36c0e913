// The rules of ESLint's and typescript-eslint's presets, which oxlint implements but does not group in this way.
import type { DummyRuleMap } from 'oxlint'

const enable = (names: string, prefix = ''): DummyRuleMap =>
  Object.fromEntries(
    names
      .trim()
      .split(/\s+/)
      .map((name) => [prefix + name, 'error']),
  )

const CORE_RECOMMENDED = `
  constructor-super for-direction getter-return no-async-promise-executor no-case-declarations no-class-assign
  no-compare-neg-zero no-cond-assign no-const-assign no-constant-binary-expression no-constant-condition
  no-control-regex no-debugger no-delete-var no-dupe-class-members no-dupe-else-if no-dupe-keys no-duplicate-case
  no-empty no-empty-character-class no-empty-pattern no-empty-static-block no-ex-assign no-extra-boolean-cast
  no-fallthrough no-func-assign no-global-assign no-import-assign no-invalid-regexp no-loss-of-precision
  no-misleading-character-class no-new-native-nonconstructor no-nonoctal-decimal-escape no-obj-calls
  no-prototype-builtins no-regex-spaces no-self-assign no-setter-return no-shadow-restricted-names
  no-sparse-arrays no-this-before-super no-unassigned-vars no-unexpected-multiline no-unreachable
  no-unsafe-finally no-unsafe-negation no-unsafe-optional-chaining no-unused-labels
  no-unused-private-class-members no-useless-assignment no-useless-backreference no-useless-catch
  no-useless-escape no-with preserve-caught-error require-yield use-isnan valid-typeof
`

/** ESLint's `recommended`. The parser rejects what `no-dupe-args` and `no-octal` would report. */
export const RECOMMENDED: DummyRuleMap = {
  ...enable(CORE_RECOMMENDED),
  // oxlint's defaults for these two rules allow more than ESLint's.
  'no-irregular-whitespace': ['error', { skipJSXText: false, skipRegExps: false, skipTemplates: false }],
  'no-unused-vars': ['error', { args: 'after-used' }],
}

/** The recommended rules that do not understand TypeScript, where the compiler reports the same mistakes. */
export const JAVASCRIPT_ONLY = enable('no-redeclare no-undef')

const CORE_STRICT = `
  no-array-constructor no-unused-expressions no-useless-constructor no-var prefer-const prefer-rest-params
  prefer-spread
`
const TYPESCRIPT = `
  adjacent-overload-signatures array-type await-thenable ban-tslint-comment class-literal-property-style
  consistent-generic-constructors consistent-indexed-object-style consistent-type-assertions dot-notation
  no-array-delete no-base-to-string no-confusing-non-null-assertion no-deprecated no-duplicate-enum-values
  no-duplicate-type-constituents no-dynamic-delete no-empty-object-type no-explicit-any
  no-extra-non-null-assertion no-extraneous-class no-for-in-array no-generated-empty-object-type no-implied-eval
  no-inferrable-types no-invalid-void-type no-meaningless-void-operator no-misused-new no-misused-promises
  no-misused-spread no-mixed-enums no-namespace no-non-null-asserted-nullish-coalescing
  no-non-null-asserted-optional-chain no-non-null-assertion no-redundant-type-constituents no-require-imports
  no-this-alias no-unnecessary-boolean-literal-compare no-unnecessary-template-expression
  no-unnecessary-type-arguments no-unnecessary-type-assertion no-unnecessary-type-constraint
  no-unnecessary-type-conversion no-unnecessary-type-parameters no-unsafe-argument no-unsafe-assignment
  no-unsafe-call no-unsafe-class-instance-assignment no-unsafe-declaration-merging no-unsafe-enum-assignment
  no-unsafe-enum-comparison no-unsafe-function-type no-unsafe-member-access no-unsafe-return no-unsafe-unary-minus
  no-useless-default-assignment no-wrapper-object-types only-throw-error prefer-as-const prefer-find prefer-for-of
  prefer-function-type prefer-includes prefer-literal-enum-member prefer-namespace-keyword
  prefer-nullish-coalescing prefer-optional-chain prefer-promise-reject-errors prefer-reduce-type-parameter
  prefer-regexp-exec prefer-return-this-type prefer-string-starts-ends-with related-getter-setter-pairs
  require-await triple-slash-reference unbound-method unified-signatures use-unknown-in-catch-callback-variable
`

/** typescript-eslint's `strictTypeChecked` and `stylisticTypeChecked`, except the rules that oxlint.config.ts sets. */
export const STRICT: DummyRuleMap = {
  ...enable(CORE_STRICT),
  ...enable(TYPESCRIPT, 'typescript/'),
  'typescript/ban-ts-comment': ['error', { minimumDescriptionLength: 10 }],
  'typescript/restrict-plus-operands': [
    'error',
    {
      allowAny: false,
      allowBoolean: false,
      allowNullish: false,
      allowNumberAndString: false,
      allowRegExp: false,
    },
  ],
  'typescript/return-await': ['error', 'error-handling-correctness-only'],
}
