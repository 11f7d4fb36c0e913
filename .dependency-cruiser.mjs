// Import rules. Paths are resolved first, so spelling an import differently does not bypass a rule, and type imports
// count. e2e/architecture/boundaries.test.ts tests every rule with an import that it must reject.
const TEST = '\\.test\\.ts$|/testing/|\\.case\\.ts$'
const KUBERNETES_CLIENT = 'node_modules/@kubernetes/'
const CDK8S = 'node_modules/(cdk8s|cdk8s-plus-[0-9]+|constructs)/'

/** The tables of campaign types, strategies, codecs, metrics, losses, optimizers, personalization methods, schedules, trainer settings and verdicts. */
const OPTION_TABLES =
  '^libraries/federation/(campaign-types|aggregation/(configuration|preconditions)|codecs/configuration|(metrics|privacy|trainer|trees)/settings)\\.ts$|^libraries/training/(choice|configuration|data/output-kind|runtime/schedule|tflite/quantized/verdict)\\.ts$'
/** Helpers without imports, which the kinds and the browser may use too. */
const PURE_HELPERS = '^libraries/util/((sum|sorted-json|memoize)\\.ts$|text/(?!columns\\.ts$))'
/** Code that reads the node's token or sends requests with it. */
const TOKEN_HOLDERS =
  '^edge-agent/fetcher/|^libraries/federation/wire/((token|channel|stream)\\.ts$|transfer/)'
const SITE_PROFILE = '^site-agent/collection/profile\\.ts$'

// Directories, as regular expression alternatives.
const PROGRAMS = 'operator|hub|edge-agent|site-agent'
const CLUSTER = `libraries|crds|${PROGRAMS}`
const TOOLING = 'build|e2e|bench'

const KINDS = ['federated-round', 'edge-model', 'device-profile']
const TOP_LEVEL_FILE = '[^/]+\\.ts$'

const rule = (name, comment, from, to) => ({ name, comment, severity: 'error', from, to })
const under = (directories) => ({ path: `^(${directories})/` })
const sourcesUnder = (directories) => ({ ...under(directories), pathNot: TEST })

/** @param layers patterns relative to `root`, lowest layer first */
const layered = (name, root, layers) =>
  layers
    .slice(0, -1)
    .map((layer, index) =>
      rule(
        name,
        `Each part of ${root}/ imports only the parts listed before it.`,
        { path: `^${root}/${layer}`, pathNot: TEST },
        { path: `^${root}/(${layers.slice(index + 1).join('|')})` },
      ),
    )

const rules = [
  rule('no-cycles', 'Imports must not form a cycle.', {}, { circular: true }),
  rule('no-unresolved', 'Every import must resolve.', {}, { couldNotResolve: true }),
  rule(
    'no-undeclared-package',
    'Imported packages must be listed in package.json.',
    { pathNot: '^e2e/|\\.(config|cruiser)\\.' },
    { dependencyTypes: ['npm-no-pkg', 'npm-unknown'] },
  ),
  rule(
    'no-development-package-in-product',
    'Development dependencies are not shipped.',
    // The pages are shipped as a bundle.
    { ...under(`${CLUSTER}|cli`), pathNot: `^cli/libraries/dashboard/web/|${TEST}` },
    { dependencyTypes: ['npm-dev'], dependencyTypesNot: ['type-only'] },
  ),
  rule('no-import-of-main', 'Importing an entry point would run it.', {}, { path: '(^|/)main\\.ts$' }),
  rule('no-test-in-product', 'Only tests import tests.', { pathNot: TEST }, { path: '\\.test\\.ts$' }),
  rule(
    'no-tooling-in-product',
    'Tooling is not shipped.',
    sourcesUnder(`${CLUSTER}|cli|charts`),
    under(TOOLING),
  ),
  rule(
    'examples-only-in-cli',
    'Only the CLI ships the examples.',
    sourcesUnder(`${CLUSTER}|cli/libraries/(local|simulation|start-check)|charts`),
    under('examples'),
  ),
  rule(
    'no-bench-in-tooling',
    'Benchmarks use the tooling, not the reverse.',
    under('e2e|build'),
    under('bench'),
  ),
  rule(
    'no-charts-in-product',
    'Only tooling uses the chart generator.',
    under(`${CLUSTER}|cli`),
    under('charts'),
  ),
  rule(
    'no-local-code-in-cluster',
    'Local runs inject their Kubernetes substitute into the code that runs on a cluster.',
    under(`${CLUSTER}|charts`),
    under('cli'),
  ),
  rule('no-import-of-cli', 'The commands are the top layer.', under('cli/libraries'), {
    ...under('cli'),
    pathNot: '^cli/libraries/',
  }),
  ...['tables', 'events'].map((own, at, both) =>
    rule(
      'init-sources-are-apart',
      'Tables and the log of events share files/ and columns/, and init.ts joins them.',
      sourcesUnder(`cli/init/${own}`),
      under(`cli/init/${both[1 - at]}`),
    ),
  ),
  rule(
    'insights-are-pure',
    'The terminal, the dashboard server and the browser share this code.',
    sourcesUnder('cli/libraries/insights'),
    {
      pathNot: `^(cli/libraries/insights|crds)/|^libraries/federation/campaign-types\\.ts$|node_modules/zod/|${PURE_HELPERS}`,
      dependencyTypesNot: ['type-only'],
    },
  ),
  rule(
    'helpers-are-pure',
    'The kinds and the browser use these helpers.',
    { path: PURE_HELPERS, pathNot: TEST },
    { pathNot: PURE_HELPERS },
  ),
  rule('no-node-in-pages', 'The pages run in a browser.', sourcesUnder('cli/libraries/dashboard/web'), {
    dependencyTypes: ['core'],
  }),
  rule(
    'no-simulation-in-local',
    'Simulations build on local/.',
    sourcesUnder('cli/libraries/local'),
    under('cli/libraries/(simulation|start-check)'),
  ),
  rule(
    'util-is-independent',
    'util/ is general code; it may use only the kernels.',
    sourcesUnder('libraries/util'),
    {
      pathNot: '^libraries/(util|kernels)/|node_modules/',
      dependencyTypesNot: ['core'],
    },
  ),
  rule(
    'kernels-are-independent',
    'The kernels are the lowest layer.',
    sourcesUnder('libraries/kernels'),
    under(`crds|libraries/(util|training|data-readers|federation)|${PROGRAMS}|charts|${TOOLING}`),
  ),
  rule(
    'training-is-independent',
    'The compiler and its runtime are usable without federation.',
    { ...under('libraries/training'), pathNot: '^libraries/training/zoo/' },
    under(`crds|libraries/(data-readers|federation)|${PROGRAMS}|charts|build|e2e`),
  ),
  rule(
    'federation-is-independent',
    'Cloud and edge share federation/, so it imports neither. Its tests may use hub/campaigns/.',
    under('libraries/federation'),
    { ...under(`crds|libraries/data-readers|${PROGRAMS}|charts|build|e2e`), pathNot: '^hub/campaigns/' },
  ),
  rule(
    'no-hub-in-federation',
    'Edge controllers run this code too.',
    sourcesUnder('libraries/federation'),
    under('hub'),
  ),
  rule(
    'no-program-in-data-readers',
    'The readers are a library.',
    sourcesUnder('libraries/data-readers'),
    under(`${PROGRAMS}|crds`),
  ),
  rule(
    'no-program-in-answers',
    'The agent, collectors and commands share this library.',
    sourcesUnder('libraries/answers'),
    under(`${PROGRAMS}|crds`),
  ),
  rule(
    'answers-need-no-readers',
    'The hub and the metrics use all of answers/ but inputs/.',
    { ...under('libraries/answers'), pathNot: `^libraries/answers/inputs/|${TEST}` },
    under('libraries/(answers/inputs|data-readers|federation)'),
  ),
  rule(
    'no-program-in-collection',
    'The operator and a site share the builder of what a collector runs.',
    sourcesUnder('libraries/collection'),
    under(PROGRAMS),
  ),
  rule(
    'no-edge-code-in-cloud',
    'Cloud and edge share only the protocol, and local/ runs pods as separate processes.',
    sourcesUnder('operator|hub|cli/libraries/local'),
    under('edge-agent|libraries/(data-readers|answers/inputs)'),
  ),
  rule(
    'no-cloud-code-in-edge',
    'Cloud and edge share only the protocol.',
    sourcesUnder('edge-agent'),
    under('operator|hub|crds|libraries/collection'),
  ),
  rule(
    'site-only-from-entries',
    'A site builds on the edge programs and on the compiler, not the reverse.',
    { ...under('operator|hub|edge-agent'), pathNot: `^edge-agent/main\\.ts$|${TEST}` },
    under('site-agent'),
  ),
  rule(
    'no-kubernetes-in-site',
    "A site knows the center's objects only by what the operator has signed. One file reads the owner's own DeviceProfile, so that a site needs no second language for sensors.",
    { ...under('site-agent'), pathNot: `${SITE_PROFILE}|${TEST}` },
    under('crds|libraries/collection'),
  ),
  rule(
    'no-operator-in-site',
    'The operator is a separate program.',
    sourcesUnder('site-agent'),
    under('operator'),
  ),
  rule(
    'site-loads-profile-lazily',
    'A site without a profile does not pay for the kinds and their validation.',
    sourcesUnder('site-agent'),
    { path: SITE_PROFILE, dependencyTypesNot: ['type-only', 'dynamic-import'] },
  ),
  rule('no-operator-in-hub', 'The hub is a separate program.', sourcesUnder('hub'), {
    ...under('operator'),
    pathNot: '^operator/kube/',
  }),
  rule(
    'hub-uses-kube-only-at-startup',
    'hub/start.ts injects Kubernetes access into the rest of the hub.',
    { ...under('hub'), pathNot: `^hub/start\\.ts$|${TEST}` },
    under('operator/kube'),
  ),
  rule(
    'operator-uses-hub-only-at-startup',
    'The two share an entry point; otherwise the operator calls the hub over gRPC.',
    { ...under('operator'), pathNot: `^operator/(main|program)\\.ts$|${TEST}` },
    under('hub'),
  ),
  rule(
    'no-token-in-server',
    'The server accepts requests from the network, so it must not even indirectly import token code.',
    sourcesUnder('edge-agent/model-server'),
    { path: TOKEN_HOLDERS, reachable: true },
  ),
  rule(
    'crds-are-independent',
    'The kinds import only schema libraries, pure helpers, the types of the protocol, the privacy accountant and the option tables, which are kept with their implementations.',
    sourcesUnder('crds'),
    {
      pathNot: `^crds/|^libraries/federation/wire/generated/|${PURE_HELPERS}|${OPTION_TABLES}|^libraries/federation/privacy/(accountant|mechanism|unit)\\.ts$|node_modules/(zod|yaml|@marcbachmann/cel-js)/|^node:|^(fs|url|path)$`,
      dependencyTypesNot: ['core'],
    },
  ),
  rule('only-wire-types-in-crds', 'The kinds must not load the protocol.', sourcesUnder('crds'), {
    ...under('libraries/federation/wire/generated'),
    dependencyTypesNot: ['type-only'],
  }),
  rule(
    'no-io-in-crds',
    'Only the generator uses Node.js modules.',
    { ...under('crds'), pathNot: `^crds/generate\\.ts$|${TEST}` },
    { dependencyTypes: ['core'] },
  ),
  rule(
    'kubernetes-client-only-in-kube',
    'operator/kube/ wraps the Kubernetes client.',
    { pathNot: `^(operator/kube|e2e)/|${TEST}|node_modules` },
    { path: KUBERNETES_CLIENT },
  ),
  rule(
    'onnx-runtime-only-through-wrapper',
    'libraries/training/onnx/onnx-runtime.ts disables telemetry before it loads ONNX Runtime.',
    { pathNot: '^libraries/training/onnx/onnx-runtime\\.ts$|node_modules' },
    { path: 'node_modules/onnxruntime-node/', dependencyTypesNot: ['type-only'] },
  ),
  rule(
    'cdk8s-only-in-charts',
    'Only the chart generator uses cdk8s.',
    { pathNot: '^charts/|node_modules' },
    { path: CDK8S },
  ),
  rule(
    'no-io-in-pure-code',
    'Decisions, strategies and kernels are pure, except for reading updates and building and loading the add-on.',
    {
      path: '(^|/)decide\\.ts$|^libraries/(federation/aggregation|kernels)/',
      pathNot: `^libraries/(federation/aggregation/(float32-file|check-update)|kernels/(native-kernels|native/build))\\.ts$|${TEST}`,
    },
    { dependencyTypes: ['core'] },
  ),
  rule(
    'placement-imports-only-types',
    'The rules for which round an update counts in are functions of plain values.',
    { path: '^libraries/federation/coordinator/placement\\.ts$' },
    { dependencyTypesNot: ['type-only'] },
  ),
  ...layered('coordinator-layers', 'libraries/federation/coordinator', [
    TOP_LEVEL_FILE,
    'store/',
    'summary/',
    'server/',
    'plan/',
    'presence/',
    'campaign/',
    'updates/',
    'merging/',
    'groups/',
    'nodes/',
  ]),
  ...layered('hub-campaigns-layers', 'hub/campaigns', ['zones/', TOP_LEVEL_FILE]),
  ...layered('training-layers', 'libraries/training', [
    '(choice|configuration|errors|local-ranges|manifest|random)\\.ts$',
    'graph/',
    'onnx/',
    'data/',
    'tflite/',
    'operators/',
    'compiler/',
    'runtime/',
    'index\\.ts$',
    'zoo/',
  ]),
  ...layered('data-readers-layers', 'libraries/data-readers', [
    'unsupported/',
    'media/',
    '(time|readings)/',
    'table/',
    'files/',
    'formats/',
    'windows/',
    TOP_LEVEL_FILE,
    '(cells|folders|frames)/',
  ]),
  ...KINDS.map((kind) =>
    rule(
      `${kind}-is-independent`,
      'Reconcilers communicate only through the API server.',
      sourcesUnder(`operator/${kind}`),
      under(
        KINDS.filter((other) => other !== kind)
          .map((other) => `operator/${other}`)
          .join('|'),
      ),
    ),
  ),
]

export default {
  forbidden: rules,
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^(\\.tributary|dist|cli/libraries/dashboard/assets)/' },
    tsPreCompilationDeps: true,
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'default', 'types'],
      // No file changes during a run, and the default of four seconds would read each directory many times.
      cachedInputFileSystem: { cacheDuration: 30 * 60_000 },
    },
    skipAnalysisNotInRules: true,
  },
}
