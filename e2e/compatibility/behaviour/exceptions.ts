// Cases that one release got wrong. The current result must still match the other releases.
import type { Release } from '../release.ts'
import type { Kind } from './outcome.ts'

export interface Exception {
  readonly kind: Kind
  readonly name: string
  /** The release whose result was wrong. */
  readonly release: Release
  /** An excerpt of the CHANGELOG.md entry that announces the fix. */
  readonly changelog: string
  /** Set if the release wrongly exited with 0, so the case must now be rejected. If unset, it must be accepted. */
  readonly isWrongVerdict?: true
}

const BINARY = 'Fixed: requests for binary outputs were answered in JSON'

/** Data file cases that 0.2.0 misread, mapped to their changelog entries. */
const MISREAD = {
  'rows that begin with average': 'Fixed: CSV rows that began with `average`',
  'no last line end in a growing file': 'so was a half-written last line',
  'zero bytes within a number': 'Fixed: the rest of a number behind zero bytes was learnt',
  'local times when clocks go back': 'Fixed: the two hours of a night in which clocks go back',
  'groups 7 and 7.0': 'Ids such as `7` and `7.0` were different groups',
}

export const EXCEPTIONS: readonly Exception[] = [
  ...Object.entries(MISREAD).map(
    ([name, changelog]) => ({ kind: 'data', name, release: '4c8f96b', changelog }) as const,
  ),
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
