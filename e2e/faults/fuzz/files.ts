// Damages users' files. A reader must reject one with its own kind of error, or return finite values.
import { ok } from 'node:assert'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { listEmbedded } from '#data-readers/folders/embedded-files.ts'
import { toAnnotations } from '#data-readers/folders/labels/label-studio.ts'
import { SkipLog } from '#data-readers/folders/skip-log.ts'
import { aColorMask, aShard, aTask } from '#data-readers/folders/testing/exports.ts'
import { readRows } from '#data-readers/formats/read.ts'
import { toSheet, workbook } from '#data-readers/formats/testing/workbook.ts'
import { decodeImage } from '#data-readers/media/decode-image.ts'
import { MediaError } from '#data-readers/media/errors.ts'
import { createPreprocessor } from '#data-readers/media/media.ts'
import { MismatchError, UnreadableError } from '#data-readers/table/errors.ts'
import type { Mutator } from './mutator.ts'
import type { Target } from './target.ts'

const SHEET = `${toSheet([
  ['id', 'choice'],
  [1.5, true],
  ['2', 3],
])}<row r="5"><c r="A5" s="0"><v>1</v></c><c t="s"><v>0</v></c></row>`
const STYLES = '<s><numFmt numFmtId="164" formatCode="[h]:mm"/><cellXfs><xf numFmtId="164"/></cellXfs></s>'
const TASKS = Buffer.from(JSON.stringify([aTask('a.png', '1'), aTask('b.png', '2', '3')], undefined, 1))
const SHARD = aShard([aColorMask([1]), null, aColorMask([2])], [0, 1, 0], ['a', 'b'])
const AUDIO = createPreprocessor({ audio: { sampleRate: 16_000, samples: 4000 } })

function toTarget(
  damage: (mutator: Mutator) => Uint8Array,
  read: (bytes: Uint8Array) => Promise<Iterable<number>>,
): Target {
  return async (mutator) => {
    try {
      ok([...(await read(damage(mutator)))].every(Number.isFinite), 'a value is not finite')
      return true
    } catch (error) {
      if ([MediaError, UnreadableError, MismatchError].some((kind) => error instanceof kind)) return false
      throw error
    }
  }
}

const onDisk = (read: (path: string) => Promise<Iterable<number>>) => async (bytes: Uint8Array) => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'fuzz-'))
  writeFileSync(join(dir.path, 'file'), bytes)
  return await read(join(dir.path, 'file'))
}

const readTable = onDisk(async (path) => {
  const settings = { featureColumns: ['choice'], labelColumns: [], toRows: toAnnotations }
  return (await readRows(path, settings, { maximumBytes: 2 ** 30, maximumRows: 1e6 })).features
})

const readEmbedded = onDisk(async (path) => {
  const files = await listEmbedded(path, undefined, new SkipLog())
  for (let index = 0; index < files.count; index++) await files.read(index)
  return []
})

const readAudio = async (bytes: Uint8Array) =>
  new Float32Array((await AUDIO.decode(bytes)).record.buffer, 0, AUDIO.values)

const damageMedia =
  (...names: string[]) =>
  (mutator: Mutator) =>
    mutator.bytes(
      readFileSync(new URL(import.meta.resolve(`#data-readers/media/testdata/${mutator.pick(names)}`))),
    )

/** The checksums would catch most damage to the archive, so its parts are damaged too. */
function damageWorkbook(mutator: Mutator): Uint8Array {
  const chosen = mutator.below(4)
  const [sheet = '', styles = '', strings = ''] = [SHEET, STYLES, '<si><t>&#55;</t></si>'].map((xml, part) =>
    part === chosen ? Buffer.from(mutator.bytes(Buffer.from(xml))).toString() : xml,
  )
  const file = workbook({ sheet }, { 'xl/styles.xml': styles, 'xl/sharedStrings.xml': strings })
  return chosen === 3 ? mutator.bytes(file) : file
}

export const FILES: Readonly<Record<string, Target>> = {
  workbooks: toTarget(damageWorkbook, readTable),
  'JSON arrays of Label Studio': toTarget((mutator) => mutator.bytes(TASKS), readTable),
  'images in Parquet': toTarget((mutator) => mutator.bytes(SHARD), readEmbedded),
  'FLAC files': toTarget(damageMedia('stereo.flac'), readAudio),
  'MP3 files': toTarget(damageMedia('stereo.mp3', 'mono.mp3'), readAudio),
  'BMP files': toTarget(
    damageMedia('palette.bmp', '16-bits.bmp', 'long-header.bmp'),
    async (bytes) => (await decodeImage(bytes)).data,
  ),
}
