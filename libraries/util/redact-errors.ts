// Describes errors without leaking data. An error message may quote a row, a value or a path, and these must not leave
// the node. Each function handles one class of errors and removes any such quotes.
import { getSystemErrorMap } from 'node:util'
import { getErrorMessage } from './errors.ts'

/** For any error: returns only the system error code, or the error's type and source location. */
export function redactError(error: unknown): string {
  if (!(error instanceof Error)) return 'an error without a description'
  const { code } = error as NodeJS.ErrnoException
  return (
    describeSystemError(error) ??
    `${error.name}${code === undefined ? '' : ` ${code}`}${formatLocation(error)}`
  )
}

/** For errors that cannot involve the data set: returns the message, but omits the path of a system error. */
export function describeDataFreeError(error: unknown): string {
  return describeSystemError(error) ?? getErrorMessage(error)
}

function describeSystemError(error: unknown): string | undefined {
  const { code, errno } = (error ?? {}) as Partial<NodeJS.ErrnoException>
  const [name, meaning] = getSystemErrorMap().get(errno ?? 0) ?? []
  // Libraries such as zlib use their own errno values, so the code must match too.
  return name !== undefined && name === code ? `${name}: ${meaning}` : undefined
}

/** The first stack frame after the error's message. */
function formatLocation({ message, stack = '' }: Error): string {
  const start = stack.indexOf(message)
  const frame = start < 0 ? undefined : /^\s+at (.+)$/m.exec(stack.slice(start + message.length))?.[1]
  return frame === undefined ? '' : ` at ${frame}`
}

const OPERATOR = /^[^']*\bnode\. Name:'[^']*'/
const NUMBER = /[+-]?\d[\d.]*(?:[eE][+-]?\d+)?/g

/** ONNX Runtime errors may quote sample values, so mask all numbers except those in the ONNX operator's name. */
export function redactGraphError(error: unknown): string {
  const text = getErrorMessage(error)
  /* eslint-disable tributary/no-message-parsing -- the message is ONNX Runtime's */
  const operator = OPERATOR.exec(text)?.[0] ?? ''
  return operator + text.slice(operator.length).replaceAll(NUMBER, '…')
  /* eslint-enable tributary/no-message-parsing -- end of ONNX Runtime's message */
}

/** Replaces counts and positions with N. Names in double quotes and words such as float32 stay. */
export function redactNumbers(text: string): string {
  return text.replaceAll(
    /("(?:[^"\\]|\\.)*")|\b\d+(?:[.,]\d+|e-?\d+)*/g,
    (_, quoted?: string) => quoted ?? 'N',
  )
}
