// Creates gRPC clients for the hub or an edge controller. TLS trusts only the endpoint's certificates and verifies a
// fixed server name, whatever the address. Every call carries the current bearer token. Keepalives are sent only during
// calls, so an idle client causes no traffic on a metered link.
import {
  type ChannelCredentials,
  type ClientOptions,
  InterceptingCall,
  type Interceptor,
  Metadata,
  credentials,
  status,
} from '@grpc/grpc-js'

import { RECONNECT_BACKOFF } from '#util/backoff.ts'
import { type HubEndpoint, formatHubAddress, serverIdentity } from './endpoint.ts'
import { MAX_MESSAGE_BYTES, REASON_TRAILER } from './protocol.ts'
import { proxyAddress } from './proxy.ts'

type ClientConstructor<Client> = new (
  address: string,
  credentials: ChannelCredentials,
  options: Partial<ClientOptions>,
) => Client

export interface Keepalive {
  readonly timeMs: number
  readonly timeoutMs: number
}

/** A silently dropped connection is detected within timeMs + timeoutMs. */
export const KEEPALIVE: Keepalive = { timeMs: 20_000, timeoutMs: 8_000 }

/** The caller must close the returned client. */
export function createHubClient<Client>(
  Client: ClientConstructor<Client>,
  hub: HubEndpoint,
  { timeMs, timeoutMs }: Keepalive = KEEPALIVE,
): Client {
  const { ca, servername, checkServerIdentity } = serverIdentity(hub)
  const transport = credentials.createSsl(Buffer.from(ca), null, null, { checkServerIdentity })
  const address = hub.proxy ? proxyAddress(hub.proxy) : formatHubAddress(hub)
  return new Client(address, withToken(transport, hub), {
    ...CHANNEL_OPTIONS,
    ...(hub.proxy && proxyOptions(hub, hub.proxy)),
    interceptors: [authFailureInterceptor(hub), hub.interceptor ?? []].flat(),
    'grpc.ssl_target_name_override': servername,
    'grpc.default_authority': servername,
    'grpc.keepalive_time_ms': timeMs,
    'grpc.keepalive_timeout_ms': timeoutMs,
  })
}

const CHANNEL_OPTIONS: ClientOptions = {
  'grpc.keepalive_permit_without_calls': 0,
  'grpc.max_receive_message_length': MAX_MESSAGE_BYTES,
  'grpc.max_send_message_length': MAX_MESSAGE_BYTES,
  'grpc.initial_reconnect_backoff_ms': RECONNECT_BACKOFF.initialMs,
  'grpc.max_reconnect_backoff_ms': RECONNECT_BACKOFF.maximumMs,
  // Give each client its own connection, so that the caller alone controls retries.
  'grpc.use_local_subchannel_pool': 1,
  // proxy.ts resolves the proxy for both gRPC and HTTP. gRPC would interpret the environment differently.
  'grpc.enable_http_proxy': 0,
  // Nothing reads these statistics, which every call would update.
  'grpc.enable_channelz': 0,
}

/** The options that gRPC would set for a proxy configured in the environment. */
function proxyOptions(hub: HubEndpoint, { username, password }: URL): ClientOptions {
  return {
    'grpc.http_connect_target': `dns:${formatHubAddress(hub)}`,
    ...(username !== '' && { 'grpc.http_connect_creds': decodeURIComponent(`${username}:${password}`) }),
  }
}

/** The hub returns PERMISSION_DENIED for a token that belongs to another pod. */
const AUTH_FAILURES = new Set([status.UNAUTHENTICATED, status.PERMISSION_DENIED])

/** Notifies the endpoint when a call's token is rejected. */
function authFailureInterceptor({ onTokenRejected: onRejected }: HubEndpoint): Interceptor {
  return (options, nextCall) =>
    new InterceptingCall(nextCall(options), {
      start: (metadata, _listener, next) => {
        next(metadata, {
          onReceiveStatus: (outcome, pass) => {
            if (AUTH_FAILURES.has(outcome.code)) onRejected?.()
            pass(outcome)
          },
        })
      },
    })
}

function withToken(transport: ChannelCredentials, hub: HubEndpoint): ChannelCredentials {
  const bearer = credentials.createFromMetadataGenerator((_call, callback) => {
    hub.readToken().then(
      (token) => {
        const metadata = new Metadata()
        metadata.set('authorization', `Bearer ${token}`)
        callback(null, metadata)
      },
      (error: unknown) => {
        callback(error instanceof Error ? error : new Error(String(error)))
      },
    )
  })
  return credentials.combineChannelCredentials(transport, bearer)
}

/** Returns the reason from a gRPC error's trailer, if present. */
export function getErrorReason(error: unknown): string | undefined {
  const { metadata } = error as Partial<{ metadata: { get: (key: string) => unknown[] } }>
  const reason = metadata?.get(REASON_TRAILER)[0]
  return typeof reason === 'string' ? reason : undefined
}
