// Rejects unawaited promises, non-exhaustive switches, overlong functions and files, and use of the clock, randomness
// or environment variables outside entry files. The rules are tested in e2e/architecture/lint.test.ts.
import { fileURLToPath } from 'node:url'
import { defineConfig, type DummyRuleMap } from 'oxlint'
import type { Restriction } from '#e2e/architecture/rules/no-restricted-syntax.ts'
import { JAVASCRIPT_ONLY, RECOMMENDED, STRICT } from '#e2e/architecture/rules/presets.ts'

const ENVIRONMENT = {
  selector: "MemberExpression[object.name='process'][property.name='env']",
  message: 'Only main.ts may read the environment; pass the value as a parameter.',
}
const CLOCK = [
  {
    selector: "CallExpression[callee.object.name='Date'][callee.property.name='now']",
    message: 'Only main.ts may read the clock; pass the time or a clock as a parameter.',
  },
  {
    selector: "NewExpression[callee.name='Date'][arguments.length=0]",
    message: 'Only main.ts may read the clock; pass the time or a clock as a parameter.',
  },
]
const RANDOMNESS = {
  selector: "CallExpression[callee.object.name='Math'][callee.property.name='random']",
  message: 'Do not use Math.random(); pass a random number generator as a parameter.',
}
const SPREAD_OBJECT = {
  selector: 'SpreadElement > ObjectExpression',
  message: 'Write the properties directly instead of spreading a literal.',
}
const PACKED_DECLARATION = {
  selector: "VariableDeclarator[id.type='ArrayPattern'][init.type='ArrayExpression']",
  message: 'Declare one name per statement, so that each value stands beside its name.',
}
// Outside the product, spread arrays keep each flag of a command line beside its value.
const SPREAD_ARRAY = {
  selector: 'SpreadElement > ArrayExpression',
  message: 'Write the elements directly instead of spreading a literal.',
}
const MOCKED_MODULE = {
  selector: "CallExpression[callee.object.name='vi'][callee.property.name=/^(mock|doMock)$/]",
  message: 'Module mocks leak into other test files; inject the dependency as a parameter.',
}
const RAW_HTML = {
  selector: '[name=/^(dangerouslySetInnerHTML|innerHTML|outerHTML|insertAdjacentHTML)$/]',
  message: 'Names and messages from the cluster must stay text; render them as children.',
}
const PURE = [
  {
    selector: ':function[async=true]',
    message: 'decide.ts must be a synchronous function of the observed state.',
  },
  { selector: 'AwaitExpression', message: 'decide.ts must not await.' },
  { selector: 'ThrowStatement', message: 'decide.ts must return errors as values.' },
]
const PURE_GLOBALS = [
  'process',
  'performance',
  'crypto',
  'fetch',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'console',
]

const PRODUCT = ['{crds,operator,hub,edge-agent,site-agent,libraries,cli}/**/*.{ts,tsx}']
const TESTS = ['**/*.test.ts', '**/testing/**/*.ts', '**/*.case.ts', '**/contract.ts']
const ENTRIES = ['**/main.{ts,tsx}']

/** Replaces the restrictions of all earlier overrides. The first two apply everywhere. */
const restrict = (...restrictions: Restriction[]): DummyRuleMap => ({
  'tributary/no-restricted-syntax': ['error', SPREAD_OBJECT, PACKED_DECLARATION, ...restrictions],
})
const IN_PRODUCT = [ENVIRONMENT, ...CLOCK, RANDOMNESS, SPREAD_ARRAY]

export default defineConfig({
  ignorePatterns: [
    '/node_modules/',
    '/.tributary/',
    '/dist/',
    '/coverage/',
    'generated/',
    '/charts/tributary/',
    '/cli/libraries/dashboard/assets/',
  ],
  options: { typeAware: true, denyWarnings: true, reportUnusedDisableDirectives: 'error' },
  plugins: ['typescript', 'react'],
  jsPlugins: [fileURLToPath(import.meta.resolve('#e2e/architecture/rules/plugin.ts'))],
  categories: { correctness: 'off' },
  rules: { ...RECOMMENDED, 'tributary/disable-comments': 'error' },
  overrides: [
    { files: ['**/*.{js,mjs,cjs}'], rules: JAVASCRIPT_ONLY },
    { files: ['bin/tributary.mjs'], globals: { process: 'readonly', URL: 'readonly' } },
    {
      files: ['**/*.{ts,tsx}'],
      rules: {
        ...STRICT,
        'typescript/no-floating-promises': ['error', { ignoreVoid: false }],
        'typescript/switch-exhaustiveness-check': [
          'error',
          { considerDefaultExhaustiveForUnions: true, allowDefaultCaseForExhaustiveSwitch: true },
        ],
        'typescript/explicit-module-boundary-types': 'error',
        'typescript/restrict-template-expressions': ['error', { allowNumber: true, allowBoolean: true }],
        'typescript/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
        'typescript/no-unnecessary-condition': [
          'error',
          { allowConstantLoopConditions: 'only-allowed-literals' },
        ],
        'no-empty-function': ['error', { allow: ['arrowFunctions'] }],
        'no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
        eqeqeq: ['error', 'always'],
        'tributary/branches': ['error', 10],
        'max-depth': ['error', 3],
        'max-params': ['error', 4],
        'max-lines': ['error', { max: 350 }],
        'max-lines-per-function': ['error', { max: 80 }],
        ...restrict(ENVIRONMENT),
      },
    },
    {
      // These files call `once` on emitters such as `process`, whose types do not declare them as class instances.
      files: [
        'cli/dashboard/{dashboard,folder}.ts',
        'e2e/demo/city/main.ts',
        'e2e/faults/actuators/plant.ts',
        'examples/coap/bridge.ts',
      ],
      rules: { 'typescript/no-unsafe-class-instance-assignment': 'off' },
    },
    { files: PRODUCT, rules: { ...restrict(...IN_PRODUCT), 'tributary/no-message-parsing': 'error' } },
    { files: ['**/released-messages.ts', ...TESTS], rules: { 'tributary/no-message-parsing': 'off' } },
    {
      files: ['**/decide.ts'],
      rules: {
        ...restrict(...IN_PRODUCT, ...PURE),
        'no-restricted-globals': ['error', ...PURE_GLOBALS],
      },
    },
    {
      files: ['**/decide.ts', '**/act.ts'],
      rules: {
        'typescript/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: false }],
      },
    },
    {
      files: ['cli/libraries/dashboard/web/**/*.{ts,tsx}'],
      rules: {
        'react/rules-of-hooks': 'error',
        'react/exhaustive-deps': 'error',
        ...restrict(...IN_PRODUCT, RAW_HTML),
      },
    },
    { files: ENTRIES, rules: restrict() },
    { files: ['build/**/*.ts', 'e2e/**/*.ts', 'examples/**/*.ts', 'bench/**/*.ts'], rules: restrict() },
    { files: ['examples/city/app/web/*.ts'], rules: restrict(RAW_HTML) },
    {
      files: TESTS,
      rules: {
        'max-lines': ['error', { max: 650 }],
        'max-lines-per-function': 'off',
        ...restrict(MOCKED_MODULE),
        'typescript/no-non-null-assertion': 'off',
        'typescript/require-await': 'off',
      },
    },
  ],
})
