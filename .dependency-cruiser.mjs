// Who may import whom. The paths are resolved, so another spelling of an import does not get past. Every rule is tested
// with an import that it must refuse: e2e/architecture/boundaries.test.ts.
const TEST = '\\.test\\.ts$|/testing/|\\.case\\.ts$'
const KUBERNETES_CLIENT = 'node_modules/@kubernetes/'
const CDK8S = 'node_modules/(cdk8s|cdk8s-plus-[0-9]+|constructs)/'

/** Strategies, codecs, losses, optimisers, personalisations and schedules, with what a table is made of. */
const CHOICES =
  '^federation/(aggregation/(configuration|preconditions)|tensors/configuration)\\.ts$|^training/(choice|configuration|runtime/schedule)\\.ts$'

const rule = (name, comment, from, to) => ({ name, comment, severity: 'error', from, to })
const fromFolder = (folder) => ({ path: `^${folder}/`, pathNot: TEST })

const KINDS = ['federated-round', 'edge-model', 'device-profile']
/** In the order in which one knows the other. */
const COORDINATOR = [
  '[a-z-]+\\.ts$',
  ...[
    'store/',
    'server/',
    'plan/',
    'presence/',
    'campaign/',
    'updates/',
    'merging/',
    'nodes/',
    'zones/',
    'hub/',
  ],
]
const otherKinds = (kind) => KINDS.filter((other) => other !== kind).join('|')

const rules = [
  rule('no-cycles', 'A cycle has no first file to read.', {}, { circular: true }),
  rule('no-unresolved', 'An import must lead somewhere.', {}, { couldNotResolve: true }),
  rule(
    'no-undeclared-package',
    'What is imported stands in package.json.',
    { pathNot: '^e2e/|\\.(config|cruiser)\\.' },
    { dependencyTypes: ['npm-no-pkg', 'npm-unknown'] },
  ),
  rule(
    'no-development-package-in-product',
    'What runs in a container is a dependency, not a development dependency.',
    { path: '^(crds|kernels|training|operator|federation|edge-agent|local|simulation|cli)/', pathNot: TEST },
    { dependencyTypes: ['npm-dev'], dependencyTypesNot: ['type-only'] },
  ),
  rule('nothing-imports-main', 'An entry file wires and is not wired.', {}, { path: '(^|/)main\\.ts$' }),
  rule('no-test-in-product', 'Product code imports no test.', { pathNot: TEST }, { path: '\\.test\\.ts$' }),
  rule(
    'nothing-imports-e2e',
    'End-to-end code stands at the end.',
    {
      path: '^(crds|kernels|training|operator|federation|edge-agent|local|simulation|charts)/',
      pathNot: TEST,
    },
    { path: '^(e2e|examples|bench)/' },
  ),
  rule(
    'tool-brings-examples-only',
    'The command-line tool writes the examples into a folder; tests and benchmarks stand at the end.',
    { path: '^cli/', pathNot: TEST },
    { path: '^(e2e|bench)/' },
  ),
  rule(
    'nothing-imports-charts',
    'Only the chart and what installs it know the chart.',
    { path: '^(crds|kernels|training|operator|federation|edge-agent|local|simulation|cli)/' },
    { path: '^charts/' },
  ),
  rule(
    'product-knows-no-local-run',
    'The same product runs on a cluster: what stands in for Kubernetes is passed to it.',
    { path: '^(crds|kernels|training|operator|federation|edge-agent|charts)/' },
    { path: '^(local|simulation|cli)/' },
  ),
  rule(
    'tool-is-imported-by-none',
    'What the tool uses does not know the tool.',
    { path: '^(local|simulation)/' },
    { path: '^cli/' },
  ),
  rule(
    'local-not-simulation',
    'A simulation may use what stands in for Kubernetes, not the reverse.',
    fromFolder('local'),
    {
      path: '^simulation/',
    },
  ),
  rule(
    'federation-knows-neither-side',
    'Both sides share federation/; it knows neither, nor the kinds.',
    { path: '^federation/' },
    { path: '^(crds|operator|edge-agent|charts|e2e)/' },
  ),
  rule(
    'training-knows-no-federation',
    'The compiler and what runs its graphs can be used by themselves.',
    { path: '^training/', pathNot: '^training/zoo/' },
    { path: '^(crds|operator|federation|edge-agent|charts|e2e)/' },
  ),
  rule('kernels-stand-alone', 'Merging and training compute with them.', fromFolder('kernels'), {
    path: '^(crds|training|operator|federation|edge-agent|charts|e2e)/',
  }),
  rule('operator-not-edge-agent', 'They meet on the wire.', fromFolder('operator'), { path: '^edge-agent/' }),
  rule('local-not-edge-agent', 'Pods are processes of their own here, too.', fromFolder('local'), {
    path: '^edge-agent/',
  }),
  rule('edge-agent-not-operator', 'They meet on the wire.', fromFolder('edge-agent'), {
    path: '^(operator|crds)/',
  }),
  rule(
    'crds-stand-alone',
    'The kinds depend on their schema language, and on the tables of what can be chosen: a table lies where its choices are carried out.',
    fromFolder('crds'),
    {
      pathNot: `^crds/|${CHOICES}|node_modules/(zod|yaml|@marcbachmann/cel-js)/|^node:|^(fs|url|path)$`,
      dependencyTypesNot: ['core'],
    },
  ),
  rule(
    'crds-touch-no-machine',
    'Only the generator reads or writes.',
    { path: '^crds/', pathNot: `^crds/generate\\.ts$|${TEST}` },
    { dependencyTypes: ['core'] },
  ),
  rule(
    'kubernetes-client-in-one-place',
    'operator/kube is the only one to know the Kubernetes client.',
    { pathNot: `^(operator/kube|e2e)/|${TEST}|node_modules` },
    { path: KUBERNETES_CLIENT },
  ),
  rule(
    'onnx-runtime-through-one-door',
    'training/onnx/onnx-runtime.ts switches off its reports to its maker.',
    { pathNot: '^training/runtime/onnx-runtime\\.ts$|node_modules' },
    { path: 'node_modules/onnxruntime-node/', dependencyTypesNot: ['type-only'] },
  ),
  rule(
    'cdk8s-in-charts',
    'Only the chart generator knows cdk8s.',
    { pathNot: '^charts/|node_modules' },
    { path: CDK8S },
  ),
  rule(
    'pure-files-touch-no-machine',
    'Decisions and merging strategies are functions of their arguments; only readers and checks open files, and only two files build and load the add-on.',
    {
      path: '(^|/)decide\\.ts$|^(federation/aggregation|kernels)/',
      pathNot: `^(federation/aggregation/(float32-file|check-update)|kernels/(native-kernels|native/build))\\.ts$|${TEST}`,
    },
    { dependencyTypes: ['core'] },
  ),
  ...COORDINATOR.map((folder, place) =>
    rule(
      'coordinator-one-way',
      'Each folder of the coordinator knows those before it: placement.ts and the other files beside them come first.',
      { path: `^federation/coordinator/${folder}`, pathNot: TEST },
      { path: `^federation/coordinator/(${COORDINATOR.slice(place + 1).join('|') || '$none'})` },
    ),
  ),
  rule(
    'placement-knows-nothing',
    'The rules of what counts where are functions of plain values.',
    { path: '^federation/coordinator/placement\\.ts$' },
    { dependencyTypesNot: ['type-only'] },
  ),
  ...KINDS.map((kind) =>
    rule(
      `${kind}-stands-alone`,
      'The kinds meet through the API server.',
      { path: `^operator/${kind}/`, pathNot: TEST },
      { path: `^operator/(${otherKinds(kind)})/` },
    ),
  ),
]

export default {
  forbidden: rules,
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^(\\.tributary|dist)/' },
    tsPreCompilationDeps: true,
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'default', 'types'],
    },
    tsConfig: { fileName: 'tsconfig.json' },
  },
}
