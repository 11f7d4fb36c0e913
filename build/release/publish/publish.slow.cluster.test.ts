// Publishes to a real registry and installs nothing: Helm renders the chart from there. The images are tiny stand-ins;
// `make faults T=e2e/faults/publish` uses the real ones. This is a cluster test because that suite builds Helm.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startRegistry, type TestRegistry } from '#e2e/storage/registry.ts'
import { createFetch } from '#federation/storage/http/client.ts'
import { parseDockerConfig } from '#federation/storage/oci/docker-config.ts'
import { IMAGE_MANIFEST, OciRepository } from '#federation/storage/oci/repository.ts'
import { computeDigest } from '#util/digest.ts'
import packageDescription from '../../../package.json' with { type: 'json' }
import { silentProgress } from '../../common/progress.ts'
import { run } from '../../common/run.ts'
import { images } from '../../images/bundle.ts'
import { toolPath } from '../../tools/tools.ts'
import { architectures, packChart, releaseFiles } from '../release.ts'
import { parseRegistry, type PublishOptions, publishRelease } from './publish.ts'

const { version } = packageDescription

let dir: string
let release: string
let registry: TestRegistry
beforeAll(async () => {
  dir = await mkdtemp(path.join(tmpdir(), 'tributary-publish-test-'))
  release = await writeRelease('first')
  registry = await startRegistry()
})
afterAll(async () => {
  await registry.remove()
  await rm(dir, { recursive: true })
})

it('publishes a chart whose default images are the published ones', async () => {
  await publish('team/a')
  const rendered = await run(toolPath('helm'), [
    ...['template', 'tributary', `oci://${registry.host}/team/a/charts/tributary`, `--version=${version}`],
    ...[`--ca-file=${registry.caFile}`, `--registry-config=${registry.dockerConfigDir}/config.json`],
    ...['--set=hub.address=192.0.2.10:30843', '--kube-version=1.32.0'],
  ])
  const named = new Set(Array.from(rendered.matchAll(/^[ -]*image: "?([^"\s]+)/gm), ([, image]) => image))
  expect(named).toEqual(new Set(images.map((image) => `${registry.host}/team/a/${image}:${version}`)))
})

it.for(images)('lists both architectures of %s in one index', async (image) => {
  await publish('index')
  const index = JSON.parse(String(await getManifest(`index/${image}`))) as {
    manifests: { digest: string; platform: object }[]
  }
  expect(index.manifests).toMatchObject([
    { platform: { os: 'linux', architecture: 'amd64' } },
    { platform: { os: 'linux', architecture: 'arm64' } },
  ])
  for (const [at, { digest }] of index.manifests.entries()) {
    const layer = computeDigest(Buffer.from(`first ${image} ${architectures[at] ?? ''}`))
    expect(String(await getManifest(`index/${image}`, digest))).toContain(layer)
  }
})

it('changes nothing when it publishes the same release again', async () => {
  const first = await publish('again')
  expect(first.map(({ isNew }) => isNew)).toEqual([true, true, true])
  expect(await publish('again')).toEqual(first.map((each) => ({ ...each, isNew: false })))
})

it('refuses to give a released version other content', async () => {
  await publish('released')
  const before = await getManifest('released/operator')
  await expect(publish('released', { release: await writeRelease('second') })).rejects.toThrow(
    /operator:\S+ is already released as sha256:.*raise the version/,
  )
  expect(await getManifest('released/operator')).toEqual(before)
})

it('says how to log in', async () => {
  await expect(publish('anonymous', { environment: {} })).rejects.toThrow(/no credentials.*docker login/)
})

it('names the files that a release lacks', async () => {
  await expect(publish('none', { release: dir })).rejects.toThrow(/lacks tributary-chart.*make release/)
})

it('trusts a private CA only if it is named', async () => {
  const make = async (...variables: string[]) =>
    run(
      'make',
      ['--old-file=deps', 'publish', `REGISTRY=${registry.host}/ca`, `FROM=${release}`, ...variables],
      {
        environment: { DOCKER_CONFIG: registry.dockerConfigDir },
      },
    )
  await expect(make()).rejects.toThrow('add CA_FILE=')
  expect(await make(`CA_FILE=${registry.caFile}`)).toMatch(/ca\/charts\/tributary:\S+@sha256:\w+ pushed/)
})

it('uses plain HTTP only on request', async () => {
  const plain = await startRegistry({ tls: false, auth: 'none' })
  try {
    await expect(publish('', { registry: plain.host })).rejects.toThrow('add PLAIN_HTTP=1')
    expect(await publish('', { registry: plain.host, plainHttp: true })).toHaveLength(3)
  } finally {
    await plain.remove()
  }
})

it.for(['', 'tributary', 'oci://registry.example', 'registry.example/Team', 'registry.example/a:1'])(
  'rejects the registry "%s"',
  (value) => {
    expect(() => parseRegistry(value)).toThrow(`REGISTRY is "${value}": expected HOST`)
  },
)

async function publish(prefix: string, options: Partial<PublishOptions> = {}) {
  return await publishRelease({
    release,
    registry: `${registry.host}/${prefix}`,
    plainHttp: false,
    progress: silentProgress,
    environment: { DOCKER_CONFIG: registry.dockerConfigDir },
    ...options,
  })
}

async function getManifest(name: string, reference = version): Promise<Buffer | undefined> {
  const config = parseDockerConfig(registry.dockerConfig, 'the test config')
  const repository = new OciRepository({ host: registry.host, name, config, fetch: createFetch({}) })
  return await repository.getManifest(reference, AbortSignal.timeout(60_000))
}

async function writeRelease(name: string): Promise<string> {
  const folder = path.join(dir, name)
  await mkdir(folder)
  await packChart(path.join(folder, releaseFiles.chart))
  for (const image of images)
    for (const architecture of architectures)
      await writeImage(
        path.join(folder, releaseFiles.image(image, architecture)),
        `${name} ${image} ${architecture}`,
      )
  return folder
}

async function writeImage(archive: string, content: string): Promise<void> {
  const layout = `${archive}.layout`
  await mkdir(path.join(layout, 'blobs/sha256'), { recursive: true })
  const add = async (mediaType: string, text: string) => {
    const digest = computeDigest(Buffer.from(text))
    await writeFile(path.join(layout, 'blobs', digest.replace(':', '/')), text)
    return { mediaType, digest, size: text.length }
  }
  const config = await add('application/vnd.oci.image.config.v1+json', '{}')
  const layers = [await add('application/vnd.oci.image.layer.v1.tar', content)]
  const manifests = [await add(IMAGE_MANIFEST, JSON.stringify({ schemaVersion: 2, config, layers }))]
  await writeFile(path.join(layout, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }))
  await run('tar', ['--create', `--file=${archive}`, `--directory=${layout}`, '.'])
}
