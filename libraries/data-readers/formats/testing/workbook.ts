// Writes minimal Excel workbooks.
import { zip } from './zip.ts'

export function toSheet(rows: readonly (readonly (string | number | boolean | null)[])[]): string {
  const toCell = (cell: string | number | boolean | null): string => {
    if (cell === null) return '<c/>'
    if (typeof cell !== 'string')
      return `<c t="${typeof cell === 'number' ? 'n' : 'b'}"><v>${Number(cell)}</v></c>`
    return `<c t="inlineStr"><is><t>${cell.replaceAll('&', '&amp;').replaceAll('<', '&lt;')}</t></is></c>`
  }
  return rows.map((cells) => `<row>${cells.map(toCell).join('')}</row>`).join('')
}

/** @param sheets the XML of each sheet's rows, by the sheet's name */
export function workbook(
  sheets: Readonly<Record<string, string>>,
  others: Readonly<Record<string, string>> = {},
): Buffer {
  const list = (toXml: (name: string, at: number) => string): string =>
    Object.keys(sheets).map(toXml).join('')
  const parts = [
    [
      'xl/workbook.xml',
      `<workbook><sheets>${list((name, at) => `<sheet name="${name}" r:id="r${at}"/>`)}</sheets></workbook>`,
    ],
    [
      'xl/_rels/workbook.xml.rels',
      `<Relationships>${list((_, at) => `<Relationship Id="r${at}" Type="/worksheet" Target="${at}.xml"/>`)}</Relationships>`,
    ],
    ...Object.values(sheets).map((rows, at) => [
      `xl/${at}.xml`,
      `<worksheet><sheetData>${rows}</sheetData></worksheet>`,
    ]),
    ...Object.entries(others),
  ]
  return zip(Object.fromEntries(parts.map(([path = '', xml = '']) => [path, Buffer.from(xml)])), true)
}
