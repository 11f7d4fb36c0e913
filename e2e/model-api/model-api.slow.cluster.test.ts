// Runs all subresources through a real API server, operator, hub and compiler. The tests build on each other.
import { generateKeyPairSync, createPublicKey } from 'node:crypto'
import { readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fromBinary, toBinary } from '@bufbuild/protobuf'
import { type ModelProto, ModelProtoSchema, TensorProto_DataLocation } from 'onnx-buf'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { run } from '#build/common/run.ts'
import { NAMESPACE } from '#charts/testing/helm.ts'
import { minimalModel } from '#crds/testing/manifests.ts'
import { verifyManifest } from '#federation/artifact/manifest.ts'
import { API_GROUP, API_PATH, API_SERVICE_NAME, type VersionPage } from '#federation/wire/subresources.ts'
import { computeDigest } from '#util/digest.ts'
import { listDirectory } from '#util/files/records.ts'
import { decodeSafetensors } from '#util/safetensors/file.ts'
import type { RunningOperator } from '#operator/start.ts'
import { addReadyOperatorPod } from '#operator/api/testing/pods.ts'
import {
  addUser,
  POD,
  install,
  type Installation,
  type Outcome,
  runTributary,
  SOURCE_FILE,
} from './installation.ts'
import { describeNodes } from './nodes.case.ts'

const POLL = { timeout: 90_000 }

let site: Installation
let operator: RunningOperator | undefined
const users = { editor: '', viewer: '', stranger: '' }

const file = (name: string): string => join(site.server.folder, name)
const as = (user: keyof typeof users, ...args: string[]): Promise<Outcome> =>
  runTributary([...args, `--kubeconfig=${users[user]}`])
const failure = (text: string | RegExp) => ({
  status: 1,
  output: '',
  errors: expect.stringMatching(text) as string,
})
const readApiService = (path: string): Promise<string> =>
  site.kubectl(['get', 'apiservice', API_SERVICE_NAME, '--ignore-not-found', `--output=jsonpath={${path}}`])
const readAvailable = (): Promise<string> => readApiService('.status.conditions[0].status')
const listVersions = async (name: string): Promise<VersionPage['items']> =>
  (JSON.parse((await as('viewer', 'versions', name, '-o', 'json')).output) as VersionPage).items

/** Writes a changed copy of the source model. */
async function writeModel(name: string, change: (model: ModelProto) => void): Promise<string> {
  const model = fromBinary(ModelProtoSchema, await readFile(SOURCE_FILE))
  change(model)
  await writeFile(file(name), toBinary(ModelProtoSchema, model))
  return file(name)
}

const writePadded = (name: string, bytes: number): Promise<string> =>
  writeModel(name, (model) => (model.docString = name.repeat(bytes / name.length)))

beforeAll(async () => {
  site = await install()
  operator = await site.startOperator()
  for (const namespace of ['plant', 'office']) await site.kubectl(['create', 'namespace', namespace])
  users.editor = await addUser(site, { name: 'zoë', role: 'edit', namespace: 'plant' })
  users.viewer = await addUser(site, { name: 'victor', role: 'view', namespace: 'plant' })
  users.stranger = await addUser(site, { name: 'sam', role: 'edit', namespace: 'office' })
  const items = [minimalModel(), minimalModel({ source: undefined }, 'empty')]
  for (const item of items)
    await site.kubectl(['create', '--filename=-'], {
      ...item,
      metadata: { ...item.metadata, namespace: 'plant' },
    })
})

afterAll(async () => {
  await operator?.stop()
  await site.hub.close()
  await site.server.stop()
})

describe('the APIService', () => {
  it('does not exist until a replica is ready, and the commands say so', async () => {
    expect(await readAvailable()).toBe('')
    expect(await as('editor', 'versions', 'digits')).toEqual(failure('does not serve.*api.enabled=false'))
  })

  it('becomes available, owned by a ClusterRole of the chart', async () => {
    await addReadyOperatorPod(site.kubectl, { namespace: NAMESPACE, name: POD })
    await expect.poll(readAvailable, POLL).toBe('True')
    const uid = await site.kubectl(['get', 'clusterrole/tributary-api', '--output=jsonpath={.metadata.uid}'])
    expect(await readApiService('.metadata.ownerReferences[*].uid')).toBe(uid)
    await expect.poll(async () => (await listVersions('digits')).length, POLL).toBe(1)
  })
})

describe('push', () => {
  it('publishes a file of several chunks as the next version, and leaves the spec alone', async () => {
    const model = await writePadded('second.onnx', 3_000_000)
    const digest = computeDigest(await readFile(model))
    const output = `EdgeModel digits: pushed version 2 (from the file ${digest})\n`
    const errors = expect.stringMatching(/^warning: the version answers no requests.*\n$/) as string
    expect(await as('editor', 'push', 'digits', model)).toEqual({ status: 0, output, errors })
    expect(await listVersions('digits')).toMatchObject([
      { version: 2, origin: { type: 'Push', digest } },
      { version: 1, origin: { type: 'Source' } },
    ])
    const generation = ['get', 'em/digits', '--namespace=plant', '--output=jsonpath={.metadata.generation}']
    expect(await site.kubectl(generation)).toBe('1')
    expect(await listDirectory(join(site.hub.directory, 'pushes'))).toEqual([])
  })

  it('repeats a file only with --force', async () => {
    const push = ['push', 'digits', file('second.onnx')]
    expect(await as('editor', ...push)).toMatchObject({
      status: 0,
      output: expect.stringContaining('is already version 2') as string,
    })
    expect((await as('editor', ...push, '--force', '--scaling=Current')).output).toContain('pushed version 3')
  })

  it('gives a model without a source its first version', async () => {
    expect((await as('editor', 'push', 'empty', file('second.onnx'))).output).toContain('pushed version 1')
  })

  it('warns if an unchanged file is not the one that nodes serve', async () => {
    await as('editor', 'push', 'empty', await writePadded('third.onnx', 1000))
    expect(await as('editor', 'push', 'empty', file('second.onnx'))).toMatchObject({
      status: 0,
      errors: 'warning: version 1 was replaced; the stable version is 2\n',
    })
  })

  it('reports why the hub rejects a file', async () => {
    const external = await writeModel('external.onnx', ({ graph }) => {
      const externalData = [
        { $typeName: 'onnx.StringStringEntryProto', key: 'location', value: 'weights.bin' },
      ]
      const place = {
        dataLocation: TensorProto_DataLocation.EXTERNAL,
        rawData: new Uint8Array(),
        externalData,
      }
      Object.assign(graph?.initializer[0] ?? {}, place)
    })
    expect(await as('editor', 'push', 'digits', external)).toEqual(
      failure('weights.bin.*tributary model pack'),
    )
    const other = new URL('../../examples/traffic/model.onnx', import.meta.url).pathname
    expect(await as('editor', 'push', 'digits', other)).toEqual(failure('SignatureMismatch.*does not fit'))
  })

  it('names a missing EdgeModel, file or context, and a file that is too large', async () => {
    const model = file('second.onnx')
    expect(await as('editor', 'push', 'absent', model)).toEqual(
      failure('absent not found in namespace plant'),
    )
    expect(await as('editor', 'push', 'digits', file('absent'))).toEqual(failure('no such file'))
    expect(await as('editor', 'push', 'digits', model, '--context=x')).toEqual(
      failure('context "x" not found'),
    )
    await run('truncate', ['--size=1G', file('huge.onnx')])
    expect(await as('editor', 'push', 'digits', file('huge.onnx'))).toEqual(failure('the limit is'))
  })

  it('continues where it was when the hub restarts', async () => {
    const model = await writePadded('large.onnx', 20_000_000)
    const spool = join(site.hub.directory, 'pushes')
    const readReceived = async (): Promise<number> => {
      const [name] = await listDirectory(spool)
      return name === undefined ? 0 : (await stat(join(spool, name))).size
    }
    const outcome = { status: 0, output: '', errors: '' }
    const pushing = runTributary(['push', 'digits', model, `--kubeconfig=${users.editor}`], outcome)
    await expect.poll(readReceived, { ...POLL, interval: 1 }).toBeGreaterThan(0)
    await site.hub.restart(async () => {
      await expect.poll(() => outcome.errors, POLL).toMatch(/the hub is unavailable.*retrying/)
    })
    expect((await pushing).output).toContain('pushed version 4')
    expect(outcome.errors).not.toContain('has lost')
  })
})

describe('pull', () => {
  it('writes the verified file, its manifest and the key', async () => {
    const out = file('pulled.onnx')
    const key = file('signing.pub')
    const { output } = await as(
      'editor',
      'pull',
      'digits',
      '--version',
      '2',
      '-o',
      out,
      '--save-manifest',
      '--save-key',
      key,
    )
    expect(output).toMatch(/pulled version 2 .*\nverified with key SHA256:\S+ from the cluster/)
    const manifest = verifyManifest(await readFile(`${out}.manifest.json`), [
      createPublicKey(await readFile(key)),
    ])
    expect(manifest).toMatchObject({ version: 2, model: { digest: computeDigest(await readFile(out)) } })
    expect(createPublicKey(await readFile(key)).equals(site.hub.verificationKey)).toBe(true)
  })

  it('replaces a file only with --force', async () => {
    const pull = [
      'pull',
      'digits',
      '--version=1',
      `--out=${file('pulled.onnx')}`,
      `--key=${file('signing.pub')}`,
    ]
    expect(await as('editor', ...pull)).toEqual(failure('pulled.onnx exists'))
    expect((await as('editor', ...pull, '--force')).output).toContain(`from ${file('signing.pub')}`)
    expect(computeDigest(await readFile(file('pulled.onnx')))).toBe(
      (await listVersions('digits')).at(-1)?.digest,
    )
  })

  it('extracts the weights of an ONNX version', async () => {
    const out = file('weights.safetensors')
    await as('editor', 'pull', 'digits', '--version=1', '--format=safetensors', `--out=${out}`)
    const { graph } = fromBinary(ModelProtoSchema, await readFile(SOURCE_FILE))
    const weights = graph?.initializer.map(({ name, rawData }) => [name, computeDigest(rawData)])
    const found = decodeSafetensors(await readFile(out)).tensors.map(({ name, data }) => [
      name,
      computeDigest(data),
    ])
    expect(found.sort()).toEqual(weights?.sort())
  })

  it('writes nothing for another key, a missing version or format, or a damaged file', async () => {
    const pull = ['pull', 'digits', `--out=${file('unwanted')}`]
    const other = generateKeyPairSync('ed25519').publicKey.export({ type: 'spki', format: 'pem' })
    await writeFile(file('other.pub'), other)
    expect(await as('editor', ...pull, `--key=${file('other.pub')}`)).toEqual(failure('failed verification'))
    expect(await as('editor', ...pull, '--version=9')).toEqual(failure('no version 9; the newest is 4'))
    expect(await as('editor', ...pull, '--format=tflite')).toEqual(failure('no TensorFlow Lite form'))
    const { digest = '' } = (await listVersions('digits')).at(-1) ?? {}
    await writeFile(join(site.hub.directory, 'blobs', ...digest.split(':')), 'damage', { flag: 'r+' })
    expect(await as('editor', ...pull, '--version=1')).toEqual(failure(`signed manifest names ${digest}`))
    expect((await readdir(site.server.folder)).filter((name) => name.includes('unwanted'))).toEqual([])
  })
})

describe('RBAC', () => {
  it('lets a viewer list versions, but not push or pull', async () => {
    expect((await as('viewer', 'versions', 'digits')).output).toMatch(
      /^VERSION .*\nv4 +Stable +0 +- +Push +-\n/,
    )
    const push = await as('viewer', 'push', 'digits', file('second.onnx'))
    expect(push).toEqual(failure('"victor" cannot create resource "edgemodels/push".*need the role edit'))
    expect(await as('viewer', 'pull', 'digits')).toEqual(failure('cannot get resource "edgemodels/pull"'))
  })

  it.each(['pull', 'versions'])('denies %s to an editor of another namespace', async (command) => {
    expect(await as('stranger', command, 'digits', '-n', 'plant')).toEqual(failure('"sam" cannot get'))
    expect(await as('stranger', command, 'digits')).toEqual(failure('not found in namespace office'))
  })

  it('works with a token from an exec plugin', async () => {
    await site.kubectl(['create', 'serviceaccount', 'ci', '--namespace=plant'])
    await site.kubectl([
      'create',
      'rolebinding',
      'ci',
      '--clusterrole=tributary-edit',
      '--serviceaccount=plant:ci',
      '--namespace=plant',
    ])
    const token = (await site.kubectl(['create', 'token', 'ci', '--namespace=plant'])).trim()
    const apiVersion = 'client.authentication.k8s.io/v1'
    const exec = {
      apiVersion,
      command: 'echo',
      args: [JSON.stringify({ apiVersion, kind: 'ExecCredential', status: { token } })],
    }
    const cluster = { server: site.server.url, 'certificate-authority-data': btoa(site.server.ca) }
    const contexts = [{ name: 'ci', context: { cluster: 'site', user: 'ci', namespace: 'plant' } }]
    const config = {
      clusters: [{ name: 'site', cluster }],
      users: [{ name: 'ci', user: { exec } }],
      contexts,
    }
    await writeFile(file('exec.json'), JSON.stringify(config))
    const listed = await runTributary([
      'versions',
      'digits',
      `--kubeconfig=${file('exec.json')}`,
      '--context=ci',
    ])
    expect(listed).toMatchObject({ status: 0, errors: '' })
  })
})

describe("the operator's port", () => {
  const ask = (certificate: string | undefined, ...headers: string[]): Promise<string> => {
    const pair = file(`credentials/${certificate ?? ''}`)
    return run('curl', [
      ...['--silent', '--insecure', '--noproxy', '*', '--output', '/dev/null', '--write-out', '%{http_code}'],
      ...(certificate === undefined ? [] : ['--cert', `${pair}.crt`, '--key', `${pair}.key`]),
      ...headers.flatMap((header) => ['--header', `X-Remote-${header}`]),
      `https://127.0.0.1:${site.apiPort}${API_PATH}/namespaces/plant/edgemodels/digits/pull`,
    ])
  }

  it.each([
    { certificate: undefined, group: 'plant-edit', status: '401' },
    { certificate: 'admin', group: 'plant-edit', status: '401' },
    { certificate: 'front-proxy', group: 'plant-view', status: '403' },
    { certificate: 'front-proxy', group: 'plant-edit', status: '200' },
  ])(
    'answers $status to certificate $certificate and group $group',
    async ({ certificate, group, status }) => {
      expect(await ask(certificate, 'User: someone', `Group: ${group}`)).toBe(status)
    },
  )
})

describeNodes(() => site, users)

describe('with the hub down', () => {
  it('discovery works, and the commands fail at once', async () => {
    await site.hub.restart(async () => {
      expect(await as('editor', 'versions', 'digits')).toEqual(failure('^tributary: the hub is unavailable'))
      expect(await site.kubectl(['get', `--raw=${API_PATH}`])).toContain('edgemodels/push')
      // This command fails if the discovery of any group does.
      const resources = await site.kubectl(['api-resources', '--output=name', '--cached=false'])
      expect(resources).toContain('edgemodels.tributary.dev')
      expect(resources).not.toContain(API_GROUP)
      expect(await readAvailable()).toBe('True')
    })
  })
})

describe('the operator withdraws the APIService', () => {
  it('when its last replica stops, and not before', async () => {
    await addReadyOperatorPod(site.kubectl, { namespace: NAMESPACE, name: 'second' })
    await operator?.stop()
    expect(await readApiService('.metadata.name')).toBe(API_SERVICE_NAME)
    await site.kubectl(['delete', 'pod/second', `--namespace=${NAMESPACE}`])
    await (await site.startOperator()).stop()
    operator = undefined
    expect(await readApiService('.metadata.name')).toBe('')
  })

  it('when its namespace is deleted', async () => {
    operator = await site.startOperator()
    await expect.poll(() => readApiService('.metadata.name'), POLL).toBe(API_SERVICE_NAME)
    await site.kubectl(['delete', 'namespace', NAMESPACE, '--wait=false'])
    await expect.poll(() => readApiService('.metadata.name'), POLL).toBe('')
  })
})
