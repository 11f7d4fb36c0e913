// Wrong results of a release that were corrected. The case must still be accepted; the results of other releases still hold.
import type { Release } from '../release.ts'
import type { Kind } from './outcome.ts'

export interface Exception {
  readonly kind: Kind
  readonly name: string
  /** The release whose result was wrong. */
  readonly release: Release
  /** Part of the line in CHANGELOG.md that tells users. */
  readonly changelog: string
  /** The case is a check whose exit code is its result, and the release passed what it could not do. */
  readonly isWrongVerdict?: true
}

const BINARY = 'Fixed: requests for binary outputs were answered in JSON'

export const EXCEPTIONS: readonly Exception[] = [
  {
    kind: 'commands',
    name: 'federation/cli/main.ts model inspect argmax.onnx',
    release: '9a42cf6',
    changelog: 'Fixed: `model inspect` called a model trainable that no campaign could compile',
    isWrongVerdict: true,
  },
  {
    kind: 'requests',
    name: "parameters of an output {'binary_data':true}",
    release: '9a42cf6',
    changelog: BINARY,
  },
  {
    kind: 'requests',
    name: "parameters of the request {'binary_data_output':true}",
    release: '9a42cf6',
    changelog: BINARY,
  },
  {
    kind: 'requests',
    name: 'header Inference-Header-Content-Length: 0',
    release: '4c8f96b',
    changelog: 'Fixed: a JSON request with `Inference-Header-Content-Length: 0` was read as raw numbers',
  },
]
