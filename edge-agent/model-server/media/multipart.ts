// Splits a multipart/form-data body, as curl -F and HTML forms send it. The parts are views of the body.
import { sniffFormat } from '#data-readers/media/sniff.ts'

import { HttpError } from '../http/errors.ts'
import { formatNames } from '../http/table-request.ts'

const BOUNDARY = /;\s*boundary=(?:"([^"]{1,70})"|([^\s;"]{1,70}))/i
const FIELD_NAME = /;\s*name="([^"\r\n]{0,256})/i
const FILE_NAME = /;\s*filename\*?=/i

const MAX_FIELDS = 16_384
/** Longer than any category's name. */
const MAX_FIELD_BYTES = 1024

interface Form {
  readonly files: Buffer[]
  readonly fields: { readonly name: string; readonly text: string }[]
}

/** Stops after `maximum` + 1 files. Rejects text fields that are not among `columns`. */
export function splitMultipart(
  body: Buffer,
  contentType: string,
  maximum: number,
  columns: ReadonlyMap<string, unknown>,
): Form {
  const [, quoted, plain] = BOUNDARY.exec(contentType) ?? []
  const boundary = quoted ?? plain
  if (boundary === undefined) throw malformed('its Content-Type has no boundary')
  const delimiter = `\r\n--${boundary}`
  const first = body.indexOf(`--${boundary}`)
  if (first < 0) throw malformed('it does not contain the boundary of its Content-Type')
  const form: Form = { files: [], fields: [] }
  let start = first + delimiter.length - 2
  while (form.files.length <= maximum && body.toString('latin1', start, start + 2) !== '--') {
    const end = body.indexOf(delimiter, start)
    if (end < 0) throw malformed('its last boundary is missing')
    const part = body.subarray(start, end)
    const headersEnd = part.indexOf('\r\n\r\n')
    if (headersEnd < 0)
      throw malformed(`part ${form.files.length + form.fields.length} has no empty line after its headers`)
    addPart(form, part.toString('utf8', 0, headersEnd), part.subarray(headersEnd + 4), columns)
    start = end + delimiter.length
  }
  return form
}

/** Some clients send a file without a file name, so its content counts too. */
function addPart(form: Form, headers: string, content: Buffer, columns: ReadonlyMap<string, unknown>): void {
  const [, name = ''] = FIELD_NAME.exec(headers) ?? []
  if (columns.has(name) && content.length <= MAX_FIELD_BYTES && !FILE_NAME.test(headers)) {
    if (form.fields.push({ name, text: content.toString() }) > MAX_FIELDS)
      throw new HttpError(413, `the form has more than ${MAX_FIELDS} text fields; send tensors instead`)
  } else if (FILE_NAME.test(headers) || sniffFormat(content)) form.files.push(content)
  else {
    const fields =
      columns.size > 0 ? ` and one value per field for the columns ${formatNames([...columns.keys()])}` : ''
    throw new HttpError(
      400,
      `form field "${name}" is text, not a file; send only files (curl -F file=@a.jpg)${fields}, and id and outputs in the query`,
    )
  }
}

function malformed(problem: string): HttpError {
  return new HttpError(400, `the request body is not multipart/form-data: ${problem}`)
}
