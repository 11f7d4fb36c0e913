import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { buildRecord } from '#crds/campaign-record/build.ts'
import { computeDigest } from '#util/digest.ts'
import { readCampaignFolder, type CampaignFolder } from './campaign-folder.ts'
import { InvalidFolderError } from './errors.ts'

const EXAMPLE = fileURLToPath(new URL('../../../../examples/digits', import.meta.url))

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-folder-'))
  cpSync(join(EXAMPLE, 'manifests'), join(folder, 'manifests'), { recursive: true })
  cpSync(join(EXAMPLE, 'model.onnx'), join(folder, 'model.onnx'))
  for (const device of ['b', 'a']) mkdirSync(join(folder, 'data', device), { recursive: true })
})
afterEach(() => rmSync(folder, { recursive: true }))

const write = (name: string, text: string | Buffer): void => {
  mkdirSync(dirname(join(folder, name)), { recursive: true })
  writeFileSync(join(folder, name), text)
}
const change = (name: string, text: string, by: string): void => {
  write(name, readFileSync(join(folder, name), 'utf8').replace(text, by))
}
const readErrors = async (): Promise<readonly string[]> => {
  const error: unknown = await readCampaignFolder(folder).catch((reason: unknown) => reason)
  expect(error).toBeInstanceOf(InvalidFolderError)
  return (error as InvalidFolderError).lines
}
const getNodeLabels = ({ nodes }: CampaignFolder): unknown =>
  nodes.map(({ metadata }) => [metadata.name, metadata.labels])

describe('readCampaignFolder', () => {
  it('creates one node per data directory and a ConfigMap for the model', async () => {
    const campaign = await readCampaignFolder(folder)
    expect(campaign.rounds.map(({ metadata }) => metadata)).toEqual([
      { name: 'digits', namespace: 'default' },
    ])
    expect([...campaign.data]).toEqual([
      ['a', join(folder, 'data/a')],
      ['b', join(folder, 'data/b')],
    ])
    const edge = { 'node-role.kubernetes.io/edge': '' }
    expect(getNodeLabels(campaign)).toEqual([
      ['a', { 'kubernetes.io/hostname': 'a', ...edge }],
      ['b', { 'kubernetes.io/hostname': 'b', ...edge }],
    ])
    const [map] = campaign.configMaps
    expect(map?.metadata).toEqual({ name: 'digits-model', namespace: 'default' })
    expect(Buffer.from(map?.binaryData?.['model.onnx'] ?? '', 'base64')).toEqual(
      readFileSync(join(EXAMPLE, 'model.onnx')),
    )
  })

  it('reads manifests from the top-level directory and ignores fleet.yaml', async () => {
    cpSync(join(folder, 'manifests'), folder, { recursive: true })
    rmSync(join(folder, 'manifests'), { recursive: true })
    write('fleet.yaml', 'devices: 5')
    expect((await readCampaignFolder(folder)).models).toHaveLength(1)
  })

  it('uses Node and ConfigMap manifests, and reports which kinds it ignores', async () => {
    const objects = [
      { apiVersion: 'v1', kind: 'Node', metadata: { name: 'a', labels: { zone: 'north' } } },
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'digits-model' }, binaryData: {} },
      { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'mine' } },
    ]
    write('manifests/more.yaml', objects.map((object) => JSON.stringify(object)).join('\n---\n'))
    const campaign = await readCampaignFolder(folder)
    expect(getNodeLabels(campaign)).toEqual([
      ['a', { zone: 'north' }],
      ['b', expect.objectContaining({ 'kubernetes.io/hostname': 'b' })],
    ])
    expect(campaign.configMaps.map(({ binaryData }) => binaryData)).toEqual([{}])
    expect(campaign.ignored).toEqual(['Deployment "mine"'])
  })

  it('warns of a CampaignRecord among the manifests', async () => {
    const [round] = (await readCampaignFolder(folder)).rounds
    const spec = buildRecord(round!, { nowMs: 0, rounds: [] })
    write('manifests/record.json', JSON.stringify({ ...round, kind: 'CampaignRecord', spec }))
    expect((await readCampaignFolder(folder)).warnings).toEqual([
      expect.stringContaining('CampaignRecord "digits": warning: skipped'),
    ])
  })

  it('uses a model that is too large for its ConfigMap, and names the source that a cluster needs', async () => {
    const bytes = Buffer.alloc(2 ** 20 + 1)
    write('model.onnx', bytes)
    const { configMaps, downloads, warnings } = await readCampaignFolder(folder)
    expect(configMaps).toEqual([])
    expect([...downloads]).toEqual([['configmap://digits-model/model.onnx', join(folder, 'model.onnx')]])
    expect(warnings).toEqual([
      expect.stringContaining(`{ storageUri: "https://HOST/model.onnx", digest: "${computeDigest(bytes)}" }`),
    ])
  })

  it('maps an HTTPS model URL to the local model file', async () => {
    change('manifests/edge-model.yaml', 'configmap://digits-model/', 'https://models.example/digits/')
    const { configMaps, downloads } = await readCampaignFolder(folder)
    expect(configMaps).toEqual([])
    expect([...downloads]).toEqual([['https://models.example/digits/model.onnx', join(folder, 'model.onnx')]])
  })
})

describe('readCampaignFolder validation', () => {
  it.each<{ because: string; arrange: () => void; messages: string[] }>([
    {
      because: 'a manifest is invalid',
      arrange: () => {
        change('manifests/federated-round.yaml', 'rounds: 20', 'rounds: 0')
      },
      messages: ['federated-round.yaml:10: FederatedRound "digits": spec.rounds: Invalid value: 0'],
    },
    {
      because: 'a campaign references a missing model and profile',
      arrange: () => {
        change('manifests/federated-round.yaml', 'name: digits\n  dataset', 'name: digit\n  dataset')
        change('manifests/federated-round.yaml', '[digits]', '[all]')
      },
      messages: [
        'FederatedRound "digits": spec.modelRef.name: EdgeModel "digit" not found in ',
        'DeviceProfile "all" not found in ',
        'available: "digits"',
      ],
    },
    {
      because: 'retraining references a missing campaign',
      arrange: () => {
        const retraining = 'retraining: { federatedRoundRef: { name: digit }, schedule: "0 2 * * *" }'
        change('manifests/edge-model.yaml', 'spec:', `spec:\n  ${retraining}`)
      },
      messages: [
        'EdgeModel "digits": spec.retraining.federatedRoundRef.name: no FederatedRound "digit" in ',
        'trains this model; available: "digits"; did you mean digits?',
      ],
    },
    {
      because: 'no profile has the data set',
      arrange: () => {
        change('manifests/federated-round.yaml', 'dataset: digits', 'dataset: numbers')
      },
      messages: ['spec.dataset: none of its profiles has data set "numbers"; available: "digits"'],
    },
    {
      because: 'delayed labels come from a data set without a sensor',
      arrange: () => {
        const later = '{ dataset: findings, withinSeconds: 60 }'
        const outputs = `  outputs: [{ column: label, later: ${later} }]`
        change('manifests/edge-model.yaml', '  serving:', `${outputs}\n  serving:`)
      },
      messages: [
        'spec.dataset: labels come from data set "findings"; one profile must define both data sets',
      ],
    },
    {
      because: 'two objects have the same name',
      arrange: () => {
        write('manifests/again.yaml', readFileSync(join(folder, 'manifests/edge-model.yaml')))
      },
      messages: ['edge-model.yaml:6: EdgeModel "digits": it is defined twice'],
    },
    {
      because: 'the model is missing',
      arrange: () => {
        rmSync(join(folder, 'model.onnx'))
      },
      messages: [
        'spec.source.storageUri: configmap://digits-model/model.onnx: model file not found; ',
        'expected it at ',
      ],
    },
    {
      because: 'the model is larger than any model may be',
      arrange: () => {
        truncateSync(join(folder, 'model.onnx'), 256 * 2 ** 20 + 1)
      },
      messages: ['has 268435457 bytes, but a model may have at most 268435456'],
    },
    {
      because: 'a data directory has an invalid device name',
      arrange: () => {
        mkdirSync(join(folder, 'data/Device 1'))
      },
      messages: ['data/Device 1: the directory name is not a valid device name'],
    },
    {
      because: 'there is no campaign and serving is not requested',
      arrange: () => {
        rmSync(join(folder, 'manifests/federated-round.yaml'))
      },
      messages: ['no FederatedRound found', 'tributary run --serve'],
    },
    {
      because: 'there are no devices',
      arrange: () => {
        rmSync(join(folder, 'data'), { recursive: true })
      },
      messages: ['no devices found; expected one directory of data per device'],
    },
    {
      because: 'the node selectors conflict',
      arrange: () => {
        change(
          'manifests/edge-model.yaml',
          'node-role.kubernetes.io/edge, operator: Exists',
          'node-role.kubernetes.io/edge, operator: DoesNotExist',
        )
      },
      messages: ['add a Node manifest'],
    },
    {
      because: 'there are no manifests',
      arrange: () => {
        rmSync(join(folder, 'manifests'), { recursive: true })
      },
      messages: ['no manifests found'],
    },
  ])('rejects the folder if $because', async ({ arrange: of, messages: says }) => {
    of()
    const lines = (await readErrors()).join('\n')
    for (const text of says) expect(lines).toContain(text)
  })
})
