// Downloads a version. A file appears at its path only when it is complete and verified.
import type { KeyObject } from 'node:crypto'
import { lstat, readFile, rename, rm } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { findSigner, keyId } from '#federation/artifact/dsse.ts'
import { SignedVersion } from '#federation/wire/subresources.ts'
import { digestHex } from '#util/digest.ts'
import { readBounded, withFileErrors } from '#util/files/bounded.ts'
import { ignoreMissing } from '#util/files/disk-errors.ts'
import { fsyncPath, writeDurably } from '#util/files/durable.ts'
import { describeVerdict } from '#training/tflite/quantized/verdict.ts'
import { sanitize } from '#insights/sanitize.ts'
import { ModelApi, type ModelApiFlags } from '../cluster/model-api.ts'
import { ProgressBar } from '../cluster/progress-bar.ts'
import { download } from './download.ts'
import type { Format } from './formats.ts'
import { chooseDownload, chooseFormat, type Download, parseKeys, verifyVersion } from './verify.ts'

export interface PullFlags extends ModelApiFlags {
  version?: number
  format?: Format
  out?: string
  key?: string
  saveManifest?: true
  saveKey?: string
  force?: true
}

const MAX_KEY_BYTES = 16 * 1024

export async function pull(name: string, flags: PullFlags): Promise<void> {
  const format = chooseFormat(flags)
  const pinned = flags.key === undefined ? undefined : await readKey(flags.key)
  using bar = new ProgressBar()
  using api = new ModelApi(name, flags, (message) => bar.note(message))
  const signed = await api.json('pull', SignedVersion, () => ({ query: { version: flags.version } }))
  const keys = pinned ?? parseKeys(signed.publicKey, "the cluster's key")
  const manifest = verifyVersion(signed, keys, { namespace: api.namespace, name, version: flags.version })
  const key = findSigner(Buffer.from(signed.manifest, 'base64'), keys) as KeyObject
  const { version } = manifest
  const wanted = chooseDownload(manifest, format, signed.tfliteOmission)
  const out = flags.out ?? `${name}-v${version}.${wanted.format}`
  const extras = listExtras(flags, { out, wanted, signed, key })
  const paths = [out, ...extras.map(([path]) => path)]
  const checkPaths = async (): Promise<void> => assertWritable(paths, flags.force)
  await checkPaths()
  const partial = join(dirname(out), `.${basename(out)}.${digestHex(wanted.digest).slice(0, 12)}.partial`)
  await download({ api, bar }, { ...wanted, uid: signed.uid, version }, partial)
  // Another program may have created a file during the download.
  await checkPaths()
  for (const [path, bytes] of extras) await withFileErrors(path, 'write', () => writeDurably(path, bytes))
  await (wanted.extractsWeights ? writeWeights(partial, out, bar) : moveIntoPlace(partial, out))
  bar[Symbol.dispose]()
  const what = wanted.extractsWeights ? 'weights of the onnx file' : `${wanted.format} file`
  const form = wanted.file === 'tflite' && manifest.quantization
  const source = flags.key ?? 'the cluster; pin it with --key'
  process.stdout.write(
    `EdgeModel ${name}: pulled version ${version} (${what} ${wanted.digest})\n` +
      `verified with key ${keyId(key)} from ${source}\n` +
      (form ? `${sanitize(describeVerdict(form, `version ${version}`))}\n` : '') +
      paths.map((path) => `wrote ${path}\n`).join(''),
  )
}

async function readKey(file: string): Promise<KeyObject[]> {
  return parseKeys(Buffer.from(await readBounded(file, MAX_KEY_BYTES)).toString(), `--key ${file}`)
}

/** Returns the paths and contents of the files to write beside the model. */
function listExtras(
  { saveManifest, saveKey }: PullFlags,
  { out, wanted, signed, key }: { out: string; wanted: Download; signed: SignedVersion; key: KeyObject },
): [string, string | Buffer][] {
  if (saveManifest && wanted.extractsWeights)
    throw new Error('--save-manifest: the manifest signs the ONNX file, not its weights; use --format onnx')
  const extras: [string, string | Buffer][] = []
  if (saveManifest) extras.push([`${out}.manifest.json`, Buffer.from(signed.manifest, 'base64')])
  if (saveKey !== undefined) extras.push([saveKey, key.export({ type: 'spki', format: 'pem' })])
  return extras
}

async function assertWritable(paths: readonly string[], force = false): Promise<void> {
  if (new Set(paths.map((path) => resolve(path))).size < paths.length)
    throw new Error('--save-key names the same file as another output; choose another path')
  for (const path of paths) {
    await withFileErrors(dirname(path), 'write', () => lstat(dirname(path)))
    const found = await withFileErrors(path, 'write', () => lstat(path).catch(ignoreMissing))
    if (found && !found.isFile()) throw new Error(`${path} is not a regular file; choose another path`)
    if (found && !force) throw new Error(`${path} exists; choose another path, or replace it with --force`)
  }
}

async function moveIntoPlace(partial: string, out: string): Promise<void> {
  await withFileErrors(out, 'write', async () => {
    await fsyncPath(partial)
    await rename(partial, out)
  })
}

async function writeWeights(partial: string, out: string, bar: ProgressBar): Promise<void> {
  const { extractWeights } = await import('./weights.ts')
  const onnx = await readFile(partial)
  await rm(partial)
  const { bytes, warnings } = extractWeights(onnx)
  for (const warning of warnings) bar.note(`warning: ${warning}`)
  await withFileErrors(out, 'write', () => writeDurably(out, bytes))
}
