// Reads what a sheet's cells refer to: the shared strings, and the number formats that make a number a date.
import { posix } from 'node:path'

import { quote } from '../../table/diagnosis.ts'
import { UnreadableError } from '../../table/errors.ts'
import { readTotalsRanges, type TotalsRanges } from './totals.ts'
import { corrupt, decodeXml, type XmlParts } from './xml-parts.ts'

type NumberKind = 'number' | 'date' | 'duration'

export interface Workbook {
  /** The path of the chosen sheet in the archive. */
  readonly sheet: string
  readonly notes: readonly string[]
  readonly strings: readonly string[]
  /** By the index of a cell's style. */
  readonly kinds: readonly NumberKind[]
  /** Added to serial dates. Workbooks from old Macs count from 1904. */
  readonly dayOffset: number
  readonly totals: TotalsRanges | undefined
}

/** These parts stay in memory. */
const MAX_PART_BYTES = { strings: 64 * 2 ** 20, list: 16 * 2 ** 20 }
/** The built-in number formats of ECMA-376, part 1, section 18.8.30, as ranges of ids. */
const BUILT_IN: readonly (readonly [first: number, last: number, kind: NumberKind])[] = [
  [14, 22, 'date'],
  [27, 36, 'date'],
  [46, 46, 'duration'],
  [45, 47, 'date'],
  [50, 58, 'date'],
]

export async function openWorkbook(parts: XmlParts, wanted: string | undefined): Promise<Workbook> {
  const targets = await readTargets(parts)
  const sheets: { name: string; path: string; isVisible: boolean }[] = []
  let dayOffset = 0
  await parts.read(
    'xl/workbook.xml',
    {
      open(tag, getAttributes) {
        const { name, state = 'visible', date1904, ...others } = getAttributes()
        if (tag === 'workbookPr' && (date1904 === '1' || date1904 === 'true')) dayOffset = 1462
        const path = targets.get(Object.entries(others).find(([key]) => key.endsWith(':id'))?.[1])
        if (tag === 'sheet' && path)
          sheets.push({ name: decodeXml(name), path, isVisible: state === 'visible' })
      },
    },
    MAX_PART_BYTES.list,
  )
  const sheet = sheets.find(({ name, isVisible }) =>
    wanted === undefined ? isVisible : name.trim().toLowerCase() === wanted.trim().toLowerCase(),
  )
  if (!sheet && wanted !== undefined)
    throw new UnreadableError(
      `none of its ${sheets.length} sheets is named ${quote(wanted)}; correct the data set's sheet`,
    )
  if (!sheet || !parts.has(sheet.path)) throw corrupt()
  const note = `only the first visible of its ${sheets.length} sheets is read; the data set's sheet names another`
  return {
    sheet: sheet.path,
    notes: wanted === undefined && sheets.length > 1 ? [note] : [],
    strings: await readStrings(parts, targets.get('sharedStrings')),
    kinds: await readKinds(parts, targets.get('styles')),
    dayOffset,
    totals: await readTotalsRanges(parts, sheet.path),
  }
}

/** Returns the paths of the worksheets by their id, and those of other parts by their type. */
async function readTargets(parts: XmlParts): Promise<Map<string | undefined, string>> {
  const targets = new Map<string | undefined, string>()
  await parts.read(
    'xl/_rels/workbook.xml.rels',
    {
      open(_, getAttributes) {
        const { Id = '', Type = '', Target } = getAttributes()
        const type = posix.basename(Type)
        targets.set(type === 'worksheet' ? Id : type, posix.resolve('/xl', decodeXml(Target)).slice(1))
      },
    },
    MAX_PART_BYTES.list,
  )
  return targets
}

/** Joins the runs of a formatted text, without the phonetic hints that Japanese Excel adds. */
export class RichText {
  #text = ''
  #run = ''

  close(tag: string, text: string): void {
    if (tag === 't') [this.#text, this.#run] = [this.#text + this.#run, text]
    else if (tag === 'rPh') this.#run = ''
  }

  take(): string {
    const text = this.#text + this.#run
    this.#text = this.#run = ''
    return text.replaceAll(/_x([\dA-F]{4})_/g, (_, code: string) =>
      String.fromCharCode(Number.parseInt(code, 16)),
    )
  }
}

async function readStrings(parts: XmlParts, path = 'xl/sharedStrings.xml'): Promise<string[]> {
  const strings: string[] = []
  const current = new RichText()
  const close = (tag: string, text: string): void => {
    if (tag === 'si') strings.push(current.take())
    else current.close(tag, text)
  }
  await parts.read(path, { close }, MAX_PART_BYTES.strings)
  return strings
}

async function readKinds(parts: XmlParts, path = 'xl/styles.xml'): Promise<NumberKind[]> {
  const custom = new Map<number, NumberKind>()
  const kinds: NumberKind[] = []
  let isInCellStyles = false
  await parts.read(
    path,
    {
      open(tag, getAttributes) {
        const { numFmtId, formatCode } = getAttributes()
        const id = Number(numFmtId)
        if (tag === 'cellXfs') isInCellStyles = true
        else if (tag === 'numFmt') custom.set(id, classifyFormat(decodeXml(formatCode)))
        else if (tag === 'xf' && isInCellStyles)
          kinds.push(
            custom.get(id) ?? BUILT_IN.find(([first, last]) => id >= first && id <= last)?.[2] ?? 'number',
          )
      },
      close(tag) {
        if (tag === 'cellXfs') isInCellStyles = false
      },
    },
    MAX_PART_BYTES.list,
  )
  return kinds
}

function classifyFormat(code: string): NumberKind {
  const withoutText = code.slice(0, 255).replaceAll(/"[^"]*"|[\\_*]./g, '')
  if (/\[(?:h+|m+|s+)\]/i.test(withoutText)) return 'duration'
  return /[ymdhs]/i.test(withoutText.replaceAll(/\[[^\]]*\]/g, '')) ? 'date' : 'number'
}
