// Validates manifests against the published JSON schema with jsonschema-rs.
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { checkoutFolder } from '#build/common/paths.ts'
import { readManifests } from '#crds/validation/read.ts'
import { SCHEMA_FILE } from '../../examples/shipped-files.ts'
import { ensureTwinsPython } from './twins/python.ts'

const PROGRAM = `
import json, sys, jsonschema_rs
schema = json.load(open(sys.argv[1]))
jsonschema_rs.meta.validate(schema)
validator = jsonschema_rs.validator_for(schema)
print(json.dumps([[".".join(map(str, e.instance_path)) for e in validator.iter_errors(m)] for m in json.load(sys.stdin)]))
`

let python: string
beforeAll(async () => {
  python = await ensureTwinsPython()
}, 300_000)

/** Returns the paths of each manifest's invalid values. */
function findInvalidPaths(manifests: readonly unknown[]): unknown {
  const options = { input: JSON.stringify(manifests), encoding: 'utf8' } as const
  return JSON.parse(execFileSync(python, ['-c', PROGRAM, join(checkoutFolder, SCHEMA_FILE)], options))
}

it('accepts the manifests of all examples, and objects of other API groups', () => {
  const files = globSync(join(checkoutFolder, 'examples/*/{manifests,cluster}/*.yaml'))
  const manifests = files.flatMap((file) => readManifests(readFileSync(file)))
  expect(manifests.length).toBeGreaterThan(30)
  expect(findInvalidPaths(manifests)).toEqual(manifests.map(() => []))
})

it('marks the value that is wrong', () => {
  const text = readFileSync(join(checkoutFolder, 'examples/zones/manifests/federated-round.yaml'), 'utf8')
  const cases = [
    [/rounds: \d+/, 'runds: 3', 'spec'],
    [/rounds: \d+/, 'rounds: many', 'spec.rounds'],
    [/learningRate: .*/, 'learningRate: 0', 'spec.training.optimizer.learningRate'],
    [/type: Softmax\w+/, 'type: Softmax', 'spec.training.loss.type'],
    [/profiles: .*/, 'profiles: [a, a]', 'spec.participants.profiles'],
    ['minUpdates: 50%', 'minUpdates: true', 'spec.hierarchy.zones.minUpdates'],
    ['kind: FederatedRound', 'kind: Round', 'kind'],
    ['/v1alpha1', '/v1', 'apiVersion'],
  ] as const
  const manifests = cases.flatMap(([from, to]) => readManifests(Buffer.from(text.replace(from, to))))
  expect(findInvalidPaths(manifests)).toEqual(cases.map(([, , path]) => [path]))
})
