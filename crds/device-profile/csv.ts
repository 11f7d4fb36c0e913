// spec.datasets[].csv of a DeviceProfile: CSV settings that override auto-detection.
import * as z from 'zod'

/** Labels from the WHATWG Encoding Standard, as supported by Node.js. */
const ENCODINGS = [
  'UTF-8',
  'UTF-16LE',
  'UTF-16BE',
  'Windows-1250',
  'Windows-1251',
  'Windows-1252',
  'Windows-1253',
  'Windows-1254',
  'Windows-1255',
  'Windows-1256',
  'Windows-1257',
  'Windows-1258',
  'ISO-8859-1',
  'ISO-8859-2',
  'ISO-8859-15',
  'KOI8-R',
  'Macintosh',
  'Shift_JIS',
  'EUC-JP',
  'EUC-KR',
  'GB18030',
  'Big5',
] as const

export const CsvSettings = z
  .object({
    delimiter: z
      .enum([',', ';', '\t', '|', ' '])
      .optional()
      .describe('Cell delimiter; a tab is "\\t". Repeated spaces count as one.'),
    decimal: z
      .enum(['.', ','])
      .optional()
      .describe('Decimal separator. With a comma, dots may separate thousands, and vice versa.'),
    encoding: z.enum(ENCODINGS).optional().describe('Character encoding.'),
    skipLines: z
      .array(z.int().min(1).max(1e9))
      .min(1)
      .max(1024)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .optional()
      .describe('Line numbers to skip, from 1, such as a line of units.'),
    comment: z.string().min(1).max(8).optional().describe('Prefix of comment lines, such as "!".'),
    header: z
      .array(z.string().min(1).max(256))
      .min(2)
      .max(4096)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .optional()
      .describe('Names of all columns, in order, for files without a header line.'),
  })
  .describe('CSV format settings. Unset fields are auto-detected.')
export type CsvSettings = z.output<typeof CsvSettings>
