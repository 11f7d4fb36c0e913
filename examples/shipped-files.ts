// The files that `tributary new` copies, as globs. A release and the `files` of package.json must contain them.

/** Relative to the directory of an example with a container trainer. */
export const TRAINER_FILES = [
  '*.py',
  '*.yaml',
  'Containerfile',
  'README.md',
  'pyproject.toml',
  'requirements.txt',
]

/** Relative to python/: what pip needs to install tributary-fl. */
export const PYTHON_PACKAGE_FILES = ['pyproject.toml', 'README.md', 'src/**/*.py', 'src/*/py.typed']

/** Relative to examples/city. */
export const CITY_FILES = [
  '{*.onnx,README.md,tributary-run.yaml,cluster/*.yaml}',
  'app/{!(*.test).ts,*.json}',
  'app/web/{!(*.test).ts,*.css,*.html}',
]

/** The JSON schema of the manifests, relative to the checkout. */
export const SCHEMA_FILE = 'crds/generated/tributary.schema.json'

/** Relative to the checkout. */
export const SHIPPED_FILES = [
  SCHEMA_FILE,
  'examples/*/{manifests/*,data/*,model.onnx,model.safetensors,kustomization.yaml}',
  ...TRAINER_FILES.map((glob) => `examples/{flower,detection}/${glob}`),
  ...CITY_FILES.map((glob) => `examples/city/${glob}`),
  ...PYTHON_PACKAGE_FILES.map((glob) => `python/${glob}`),
]
