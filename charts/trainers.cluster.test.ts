// Tests how trainers.allowed reaches the operator. Needs helm but no API server.
import { describe, expect, it } from 'vitest'
import { parseOperatorEnvironment } from '#operator/settings.ts'
import { ADDRESS, getEnvironment, getPodSpec, renderChart } from './testing/helm.ts'

const render = (trainers: object | null) =>
  renderChart({ hub: { address: ADDRESS }, crds: { install: false }, trainers })
const ENTRY = { image: 'registry.example:5000/team/*', namespaces: ['*'] }

async function readAllowed(trainers: object | null) {
  const environment = getEnvironment(getPodSpec(await render(trainers), 'operator'), {
    POD_NAME: 'a',
    POD_NAMESPACE: 'b',
  })
  return parseOperatorEnvironment(environment).TRIBUTARY_ALLOWED_TRAINERS
}

describe('trainers.allowed', () => {
  it('allows nothing if the values lack it, as after --reuse-values', async () => {
    expect(await readAllowed(null)).toEqual([])
  })

  it("reaches the operator, with each $ escaped against the kubelet's expansion", async () => {
    const pinned = {
      image: `t@sha256:${'a'.repeat(64)}`,
      namespaces: ['city'],
      supplementalGroups: [2147483647],
    }
    const allowed = (argument: string) => [
      { ...ENTRY, command: ['sh', '"<\'', argument] },
      { ...pinned, anyCommand: true },
    ]
    expect(await readAllowed({ allowed: allowed('$(POD_NAME)') })).toEqual(allowed('$$(POD_NAME)'))
  })

  it.each([
    {
      entry: { image: '*.example/t' },
      want: 'trainers.allowed[1].image is "*.example/t": it must be an image such as',
    },
    {
      entry: { command: ['a'], anyCommand: true },
      want: 'trainers.allowed[1] has both command and anyCommand',
    },
    { entry: { namespaces: undefined }, want: 'namespaces' },
    { entry: { namespaces: ['team-*'] }, want: 'namespaces' },
    { entry: { supplementalGroups: [0] }, want: 'supplementalGroups' },
    { entry: { workingDir: '/' }, want: 'workingDir' },
  ])('rejects $entry', async ({ entry, want }) => {
    await expect(render({ allowed: [ENTRY, { ...ENTRY, ...entry }] })).rejects.toThrow(want)
  })
})
