// Generates a reproducible CycloneDX SBOM. It lists Node.js, npm packages and the images' Debian packages.
import { createHash } from 'node:crypto'
import { checkoutFolder } from '../common/paths.ts'
import { run } from '../common/run.ts'
import { listBundledPackages } from '../dashboard/assets.ts'
import { unpackBasePackages } from '../images/base-layer.ts'
import packageDescription from '../../package.json' with { type: 'json' }

export interface Commit {
  readonly id: string
  /** ISO 8601 timestamp. */
  readonly time: string
}

interface Component {
  readonly 'bom-ref': string
  readonly type: string
  readonly name: string
  readonly version: string
  readonly purl: string
  readonly cpe?: string
}

interface Sbom {
  readonly metadata: { readonly component: object }
  readonly components: readonly object[]
}

export async function generateSbom(commit: Commit): Promise<string> {
  const flags = ['--sbom-format=cyclonedx', '--package-lock-only', '--omit=dev']
  const sbom = JSON.parse(await run('npm', ['sbom', ...flags], { cwd: checkoutFolder })) as Sbom
  const { metadata, components } = sbom
  const merged = {
    ...sbom,
    serialNumber: `urn:uuid:${deriveUuid(commit.id)}`,
    metadata: {
      ...metadata,
      timestamp: commit.time,
      // By default npm names the component after the checkout directory.
      component: { ...metadata.component, name: packageDescription.name },
    },
    components: [...components, nodeJs(), ...(await browserPackages()), ...(await debianPackages())],
  }
  return `${JSON.stringify(merged, undefined, 2)}\n`
}

/** Derives a version 8 UUID, whose bits RFC 9562 leaves to the application. */
function deriveUuid(text: string): string {
  const hex = createHash('sha256').update(text).digest('hex')
  return [
    hex.slice(0, 8),
    hex.slice(8, 12),
    `8${hex.slice(13, 16)}`,
    `8${hex.slice(17, 20)}`,
    hex.slice(20, 32),
  ].join('-')
}

/** The images contain the same Node.js release as the checkout. */
function nodeJs(): Component {
  const version = packageDescription.devDependencies.node
  return {
    'bom-ref': `node.js@${version}`,
    type: 'platform',
    name: 'node.js',
    version,
    purl: `pkg:github/nodejs/node@v${version}`,
    cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*`,
  }
}

async function browserPackages(): Promise<Component[]> {
  return (await listBundledPackages()).map(({ name, version }) => {
    const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`
    return { 'bom-ref': purl, type: 'library', name, version, purl }
  })
}

async function debianPackages(): Promise<Component[]> {
  const found: Component[] = []
  for (const architecture of ['amd64', 'arm64'] as const) {
    for (const { name, version } of (await unpackBasePackages(architecture)).packages) {
      const purl = `pkg:deb/debian/${encodeURIComponent(name)}@${encodeURIComponent(version)}?arch=${architecture}`
      found.push({ 'bom-ref': purl, type: 'library', name, version, purl })
    }
  }
  return found
}
