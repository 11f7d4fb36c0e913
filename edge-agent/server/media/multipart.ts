// Splits a multipart/form-data body, as curl -F and HTML forms send it. The parts are views of the body.
import { sniffFormat } from '#datasets/media/sniff.ts'

import { HttpError } from '../http/errors.ts'

const BOUNDARY = /;\s*boundary=(?:"([^"]{1,70})"|([^\s;"]{1,70}))/i
const FIELD_NAME = /;\s*name="([^"\r\n]{0,64})/i
const FILE_NAME = /;\s*filename\*?=/i

/** Returns the content of every part, but stops after `maximum` + 1. Rejects text fields. */
export function splitMultipart(body: Buffer, contentType: string, maximum: number): Buffer[] {
  const [, quoted, plain] = BOUNDARY.exec(contentType) ?? []
  const boundary = quoted ?? plain
  if (boundary === undefined) throw malformed('its Content-Type has no boundary')
  const delimiter = `\r\n--${boundary}`
  const first = body.indexOf(`--${boundary}`)
  if (first < 0) throw malformed('it does not contain the boundary of its Content-Type')
  const parts: Buffer[] = []
  let start = first + delimiter.length - 2
  while (parts.length <= maximum && body.toString('latin1', start, start + 2) !== '--') {
    const end = body.indexOf(delimiter, start)
    if (end < 0) throw malformed('its last boundary is missing')
    const part = body.subarray(start, end)
    const headersEnd = part.indexOf('\r\n\r\n')
    if (headersEnd < 0) throw malformed(`part ${parts.length} has no empty line after its headers`)
    const content = part.subarray(headersEnd + 4)
    assertFile(part.toString('utf8', 0, headersEnd), content)
    parts.push(content)
    start = end + delimiter.length
  }
  return parts
}

/** Some clients send a file without a file name, so its content counts too. */
function assertFile(headers: string, content: Buffer): void {
  if (FILE_NAME.test(headers) || sniffFormat(content)) return
  const [, name = ''] = FIELD_NAME.exec(headers) ?? []
  throw new HttpError(
    400,
    `form field "${name}" is text, not a file; send only files (curl -F file=@a.jpg), and id and outputs in the query`,
  )
}

function malformed(problem: string): HttpError {
  return new HttpError(400, `the request body is not multipart/form-data: ${problem}`)
}
