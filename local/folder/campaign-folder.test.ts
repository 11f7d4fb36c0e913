import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { readCampaignFolder, type CampaignFolder } from './campaign-folder.ts'
import { FolderRefused } from './refused.ts'

const EXAMPLE = fileURLToPath(new URL('../../examples/digits', import.meta.url))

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
const refused = async (): Promise<readonly string[]> => {
  const error: unknown = await readCampaignFolder(folder).catch((reason: unknown) => reason)
  expect(error).toBeInstanceOf(FolderRefused)
  return (error as FolderRefused).lines
}
const labelsOf = ({ nodes }: CampaignFolder): unknown =>
  nodes.map(({ metadata }) => [metadata.name, metadata.labels])

describe('a folder with manifests, a model and data', () => {
  it('is a campaign with a node for each folder of data', async () => {
    const campaign = await readCampaignFolder(folder)
    expect(campaign.rounds.map(({ metadata }) => metadata)).toEqual([
      { name: 'digits', namespace: 'default' },
    ])
    expect([...campaign.data]).toEqual([
      ['a', join(folder, 'data/a')],
      ['b', join(folder, 'data/b')],
    ])
    const edge = { 'node-role.kubernetes.io/edge': '' }
    expect(labelsOf(campaign)).toEqual([
      ['a', { 'kubernetes.io/hostname': 'a', ...edge }],
      ['b', { 'kubernetes.io/hostname': 'b', ...edge }],
    ])
    const [map] = campaign.configMaps
    expect(map?.metadata).toEqual({ name: 'digits-model', namespace: 'default' })
    expect(Buffer.from(map?.binaryData?.['model.onnx'] ?? '', 'base64')).toEqual(
      readFileSync(join(EXAMPLE, 'model.onnx')),
    )
  })

  it('may have its manifests at the top, beside a fleet.yaml that is none', async () => {
    cpSync(join(folder, 'manifests'), folder, { recursive: true })
    rmSync(join(folder, 'manifests'), { recursive: true })
    write('fleet.yaml', 'devices: 5')
    expect((await readCampaignFolder(folder)).models).toHaveLength(1)
  })

  it('takes Nodes and ConfigMaps from manifests, and names what nothing applies', async () => {
    const objects = [
      { apiVersion: 'v1', kind: 'Node', metadata: { name: 'a', labels: { zone: 'north' } } },
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'digits-model' }, binaryData: {} },
      { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'mine' } },
    ]
    write('manifests/more.yaml', objects.map((object) => JSON.stringify(object)).join('\n---\n'))
    const campaign = await readCampaignFolder(folder)
    expect(labelsOf(campaign)).toEqual([
      ['a', { zone: 'north' }],
      ['b', expect.objectContaining({ 'kubernetes.io/hostname': 'b' })],
    ])
    expect(campaign.configMaps.map(({ binaryData }) => binaryData)).toEqual([{}])
    expect(campaign.leftOut).toEqual(['Deployment "mine"'])
  })

  it('has the file of a model that a cluster would download', async () => {
    change('manifests/edge-model.yaml', 'configmap://digits-model/', 'https://models.example/digits/')
    const { configMaps, downloads } = await readCampaignFolder(folder)
    expect(configMaps).toEqual([])
    expect([...downloads]).toEqual([['https://models.example/digits/model.onnx', join(folder, 'model.onnx')]])
  })
})

describe('a folder is refused', () => {
  it.each<{ because: string; of: () => void; says: string[] }>([
    {
      because: 'an API server would refuse a manifest',
      of: () => {
        change('manifests/federated-round.yaml', 'rounds: 20', 'rounds: 0')
      },
      says: ['federated-round.yaml: FederatedRound "digits": spec.rounds: Invalid value: 0'],
    },
    {
      because: 'names lead nowhere',
      of: () => {
        change('manifests/federated-round.yaml', 'name: digits\n  dataset', 'name: digit\n  dataset')
        change('manifests/federated-round.yaml', '[digits]', '[all]')
      },
      says: [
        'FederatedRound "digits": spec.modelRef.name: there is no EdgeModel "digit" in ',
        'there is no DeviceProfile "all" in ',
        'there is "digits"',
      ],
    },
    {
      because: 'a model would copy a campaign that is not there',
      of: () => {
        const retraining = 'retraining: { federatedRoundRef: { name: digit }, schedule: "0 2 * * *" }'
        change('manifests/edge-model.yaml', 'spec:', `spec:\n  ${retraining}`)
      },
      says: [
        'EdgeModel "digits": spec.retraining.federatedRoundRef.name: there is no FederatedRound "digit" in ',
        'that trains the model; there is "digits"',
      ],
    },
    {
      because: 'no profile has the data set',
      of: () => {
        change('manifests/federated-round.yaml', 'dataset: digits', 'dataset: numbers')
      },
      says: ['spec.dataset: its profiles have no data set "numbers"; there is "digits"'],
    },
    {
      because: 'labels come from a data set that no sensor fills',
      of: () => {
        const later = '{ dataset: findings, withinSeconds: 60 }'
        const outputs = `  outputs: [{ column: label, later: ${later} }]`
        change('manifests/edge-model.yaml', '  serving:', `${outputs}\n  serving:`)
      },
      says: ['spec.dataset: labels come from data set "findings"; its profile must have both'],
    },
    {
      because: 'two objects have one name',
      of: () => {
        write('manifests/again.yaml', readFileSync(join(folder, 'manifests/edge-model.yaml')))
      },
      says: ['EdgeModel "digits" is there twice'],
    },
    {
      because: 'the model is missing',
      of: () => {
        rmSync(join(folder, 'model.onnx'))
      },
      says: [
        'spec.source.storageUri: configmap://digits-model/model.onnx is here the file ',
        'put the model there',
      ],
    },
    {
      because: 'the model is too large for a ConfigMap',
      of: () => {
        write('model.onnx', Buffer.alloc(2 ** 20 + 1))
      },
      says: ['a ConfigMap holds 1 MiB: name it https://HOST/model.onnx'],
    },
    {
      because: 'no node may be called so',
      of: () => {
        mkdirSync(join(folder, 'data/Device 1'))
      },
      says: ['data/Device 1: a device is named after its folder'],
    },
    {
      because: 'it has no campaign and is not to be served',
      of: () => {
        rmSync(join(folder, 'manifests/federated-round.yaml'))
      },
      says: ['there is no FederatedRound in it', 'tributary run --serve'],
    },
    {
      because: 'it has no device',
      of: () => {
        rmSync(join(folder, 'data'), { recursive: true })
      },
      says: ['there is no device; expected a folder with data for each'],
    },
    {
      because: 'no labels suit all selectors',
      of: () => {
        change(
          'manifests/edge-model.yaml',
          'node-role.kubernetes.io/edge, operator: Exists',
          'node-role.kubernetes.io/edge, operator: DoesNotExist',
        )
      },
      says: ['add a Node manifest'],
    },
    {
      because: 'it has no manifest',
      of: () => {
        rmSync(join(folder, 'manifests'), { recursive: true })
      },
      says: ['there is no manifest in it'],
    },
  ])('where $because', async ({ of, says }) => {
    of()
    const lines = (await refused()).join('\n')
    for (const words of says) expect(lines).toContain(words)
  })
})
