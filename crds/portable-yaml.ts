// Writes `1e-8` as `1.0e-8`. YAML 1.1 requires a dot in a float, so PyYAML and Ansible would read `1e-8` as a string.
import type { ScalarTag, SchemaOptions } from 'yaml'

const BARE_EXPONENT = /^-?\d+e/

const floatWithDot: ScalarTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  identify: (value) => typeof value === 'number' && BARE_EXPONENT.test(String(value)),
  test: /^-?\d+\.0e[-+]\d+$/,
  resolve: Number,
  stringify: ({ value }) => String(value).replace('e', '.0e'),
}

/** Options for writing manifests. */
export const PORTABLE_YAML: SchemaOptions = { customTags: (tags) => [floatWithDot, ...tags] }
