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
import { createSpread, REAUTHENTICATION_MS } from './sessions.ts'

/** The server side of one stream. */
export interface Listener<Message> {
  receive(message: Message): Promise<void>
  close(): void
}

type Call<Message, Answer> = ServerDuplexStream<Message, Answer>

type Open<Message, Answer> = (call: Call<Message, Answer>, identity: ReviewedIdentity) => Listener<Message>

export function handleStream<Message, Answer>(
  context: CallContext,
  open: Open<Message, Answer>,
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

const recheckingHandlers = new WeakSet<object>()

/** Whether the handler comes from `handleRecheckedStream`. */
export function isRechecking(handler: object | undefined): boolean {
  return handler !== undefined && recheckingHandlers.has(handler)
}

/**
 * Like `handleStream`, but the token is checked again periodically, which costs far less than a new connection. The
 * connection then has no maximum age, so use this only if a valid token is all that the caller needs.
 */
export function handleRecheckedStream<Message, Answer>(
  context: CallContext,
  open: Open<Message, Answer>,
): (call: Call<Message, Answer>) => void {
  const spread = createSpread()
  const handler = handleStream<Message, Answer>(context, (call, identity) => {
    const listener = open(call, identity)
    const recheck = (): void => {
      timer = setTimeout(recheck, REAUTHENTICATION_MS).unref()
      context.identities.identify(getAuthorization(call.metadata)).catch(() => {
        // Usually the token has expired and the client has a newer one, so the next stream gets the verdict.
        const message =
          "the stream's token has expired or could not be confirmed; reconnect with the current one"
        listener.close()
        endWithError(call, new RequestError('unavailable', 'TokenReviewFailed', message))
      })
    }
    // The first check comes early, so that streams that opened together are not checked together.
    let timer = setTimeout(recheck, REAUTHENTICATION_MS * spread()).unref()
    call.once('close', () => clearTimeout(timer))
    return listener
  })
  recheckingHandlers.add(handler)
  return handler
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
