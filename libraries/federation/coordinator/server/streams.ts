// Authenticates a bidirectional gRPC stream and processes its messages in order. An error ends the stream.
import type { ServerDuplexStream } from '@grpc/grpc-js'
import { RequestError } from '../errors.ts'
import {
  getAuthorization,
  endWithError,
  isCancelled,
  logUnexpected,
  readMessages,
  type CallContext,
} from './grpc.ts'
import { type ReviewedIdentity, endOnRevocation } from './identity.ts'

/** The server side of one stream. */
export interface Listener<Message> {
  receive(message: Message): Promise<void>
  close(): void
}

type Call<Message, Answer> = ServerDuplexStream<Message, Answer>

export function handleStream<Message, Answer>(
  context: CallContext,
  open: (call: Call<Message, Answer>, identity: ReviewedIdentity) => Listener<Message>,
): (call: Call<Message, Answer>) => void {
  const serve = async (call: Call<Message, Answer>): Promise<void> => {
    const identity = await context.identities.identify(getAuthorization(call.metadata))
    if (isCancelled(call)) return
    const listener = open(call, identity)
    endOnRevocation(identity, call, (error) => {
      listener.close()
      endWithError(call, error)
    })
    try {
      for await (const message of readMessages<Message>(call)) {
        if (identity.site?.revoked.aborted) return
        await listener.receive(message)
      }
    } catch (error) {
      if (!isCancelled(call)) throw error
    } finally {
      listener.close()
    }
    call.end()
  }
  return (call) => {
    serve(call).catch((error: unknown) => {
      logUnexpected(context.logger, error, call.getPath())
      endWithError(call, error, context.self)
    })
  }
}

const HELLO_TIMEOUT_MS = 10_000

interface StreamMessage {
  readonly kind?: { readonly $case: string; readonly value: unknown } | undefined
}
type HelloPayload<Message extends StreamMessage> =
  Extract<NonNullable<Message['kind']>, { $case: 'hello' }> extends { value: infer Hello } ? Hello : never

/** Requires a hello as the first message and opens a listener for it. The listener receives all later messages. */
export function afterHello<Message extends StreamMessage>(
  call: Call<Message, never>,
  open: (hello: HelloPayload<Message>) => Promise<Listener<Message>>,
): Listener<Message> {
  let opened: Listener<Message> | undefined
  const missing = (what: string): RequestError =>
    new RequestError('invalid', 'HelloMissing', `the first message must be a hello, ${what}`)
  const helloTimer = setTimeout(() => endWithError(call, missing('within 10 s')), HELLO_TIMEOUT_MS)
  call.once('close', () => clearTimeout(helloTimer))
  return {
    receive: async (message) => {
      clearTimeout(helloTimer)
      const isHello = message.kind?.$case === 'hello'
      if (opened && isHello)
        throw new RequestError('invalid', 'HelloRepeated', 'hello may be sent only once per stream')
      if (opened) return opened.receive(message)
      if (!isHello) throw missing(`not ${message.kind?.$case ?? 'empty'}`)
      opened = await open(message.kind.value as HelloPayload<Message>)
    },
    close: () => {
      clearTimeout(helloTimer)
      opened?.close()
    },
  }
}
