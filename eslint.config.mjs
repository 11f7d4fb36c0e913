// Rejects unawaited promises, non-exhaustive switches, overlong functions and files, and use of the clock, randomness
// or environment variables outside entry files. The rules are tested in e2e/architecture/lint.test.ts.
import comments from '@eslint-community/eslint-plugin-eslint-comments/configs'
import js from '@eslint/js'
import { defineConfig, globalIgnores } from 'eslint/config'
import reactHooks from 'eslint-plugin-react-hooks'
import tseslint from 'typescript-eslint'
import { branchesRule } from './e2e/architecture/branches-rule.mjs'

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

const PRODUCT = [
  'crds/**/*.ts',
  'operator/**/*.ts',
  'hub/**/*.ts',
  'datasets/**/*.ts',
  'lib/**/*.ts',
  'federation/**/*.ts',
  'training/**/*.ts',
  'kernels/**/*.ts',
  'edge-agent/**/*.ts',
  'local/**/*.ts',
  'simulation/**/*.ts',
  'insights/**/*.ts',
  'dashboard/**/*.{ts,tsx}',
  'cli/**/*.ts',
]
const TESTS = ['**/*.test.ts', '**/testing/**/*.ts', '**/*.case.ts', '**/contract.ts']
const ENTRIES = ['**/main.{ts,tsx}']

export default defineConfig(
  globalIgnores([
    'node_modules/',
    '.tributary/',
    'dist/',
    'coverage/',
    '**/generated/',
    'charts/tributary/',
    'dashboard/assets/',
  ]),
  js.configs.recommended,
  comments.recommended,
  {
    rules: {
      '@eslint-community/eslint-comments/require-description': 'error',
      '@eslint-community/eslint-comments/no-unused-disable': 'error',
    },
  },
  {
    files: ['**/*.{ts,tsx}'],
    plugins: { tributary: { rules: { branches: branchesRule } } },
    extends: [tseslint.configs.strictTypeChecked, tseslint.configs.stylisticTypeChecked],
    languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname } },
    rules: {
      '@typescript-eslint/no-floating-promises': ['error', { ignoreVoid: false }],
      '@typescript-eslint/no-misused-promises': 'error',
      '@typescript-eslint/switch-exhaustiveness-check': [
        'error',
        { considerDefaultExhaustiveForUnions: true, allowDefaultCaseForExhaustiveSwitch: true },
      ],
      '@typescript-eslint/explicit-module-boundary-types': 'error',
      '@typescript-eslint/consistent-type-definitions': 'off',
      '@typescript-eslint/non-nullable-type-assertion-style': 'off',
      '@typescript-eslint/no-empty-function': ['error', { allow: ['arrowFunctions'] }],
      '@typescript-eslint/restrict-template-expressions': [
        'error',
        { allowNumber: true, allowBoolean: true },
      ],
      '@typescript-eslint/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
      '@typescript-eslint/no-unnecessary-condition': [
        'error',
        { allowConstantLoopConditions: 'only-allowed-literals' },
      ],
      '@typescript-eslint/no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
      eqeqeq: ['error', 'always'],
      'tributary/branches': ['error', 10],
      'max-depth': ['error', 3],
      'max-params': ['error', 4],
      'max-lines': ['error', { max: 300 }],
      'max-lines-per-function': ['error', { max: 60 }],
      'no-restricted-syntax': ['error', ENVIRONMENT],
    },
  },
  { files: PRODUCT, rules: { 'no-restricted-syntax': ['error', ENVIRONMENT, ...CLOCK, RANDOMNESS] } },
  {
    files: ['**/decide.ts'],
    rules: {
      'no-restricted-syntax': ['error', ENVIRONMENT, ...CLOCK, RANDOMNESS, ...PURE],
      'no-restricted-globals': ['error', ...PURE_GLOBALS],
    },
  },
  {
    files: ['**/decide.ts', '**/act.ts'],
    rules: {
      '@typescript-eslint/switch-exhaustiveness-check': [
        'error',
        { considerDefaultExhaustiveForUnions: false },
      ],
    },
  },
  {
    files: ['dashboard/web/**/*.{ts,tsx}'],
    plugins: { 'react-hooks': reactHooks },
    rules: {
      'react-hooks/rules-of-hooks': 'error',
      'react-hooks/exhaustive-deps': 'error',
      'no-restricted-syntax': ['error', ENVIRONMENT, ...CLOCK, RANDOMNESS, RAW_HTML],
    },
  },
  { files: ENTRIES, rules: { 'no-restricted-syntax': 'off' } },
  {
    files: ['build/**/*.ts', 'e2e/**/*.ts', 'examples/**/*.ts', 'bench/**/*.ts'],
    rules: { 'no-restricted-syntax': 'off' },
  },
  { files: ['examples/city/app/web/*.ts'], rules: { 'no-restricted-syntax': ['error', RAW_HTML] } },
  {
    files: TESTS,
    rules: {
      'max-lines': ['error', { max: 600 }],
      'max-lines-per-function': 'off',
      'no-restricted-syntax': ['error', MOCKED_MODULE],
      '@typescript-eslint/no-non-null-assertion': 'off',
      '@typescript-eslint/require-await': 'off',
    },
  },
)
