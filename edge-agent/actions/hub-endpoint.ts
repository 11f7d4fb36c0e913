// Gives a pod the hub's address, the current CAs and its token.
import { dirname, join } from 'node:path'

import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import { HUB_CA_FILE } from '#federation/wire/protocol.ts'
import { PodToken } from '#federation/wire/token.ts'
import { followFiles } from '#util/files/follow.ts'
import { parseCertificates } from '#util/pem.ts'

import { readProxy, type TrainSettings } from '../environment.ts'
import { TokenExpiredError } from '../shutdown.ts'
import type { Context } from './context.ts'

/** @param beforeExit runs whenever the hub rejects the token. Afterward, the process exits if the token has expired. */
export async function createHubEndpoint(
  settings: Pick<TrainSettings, 'TRIBUTARY_HUB_ADDRESS' | 'TRIBUTARY_HUB_CA' | 'TRIBUTARY_POD_UID'>,
  tokenFile: string,
  { environment, log, shutdown }: Context,
  beforeExit?: () => Promise<void>,
): Promise<HubEndpoint> {
  const address = settings.TRIBUTARY_HUB_ADDRESS
  const authorities = await followFiles({
    what: "the list of the hub's CAs",
    paths: [join(dirname(tokenFile), HUB_CA_FILE)],
    parse: (pem) => parseCertificates(pem).join(''),
    fallback: settings.TRIBUTARY_HUB_CA,
    log,
    signal: shutdown.signal,
  })
  const token = new PodToken(tokenFile, { podUid: settings.TRIBUTARY_POD_UID })
  const onRefused = async () => {
    await beforeExit?.()
    const reason = await token.reasonToExit()
    if (reason !== undefined) shutdown.abort(new TokenExpiredError(reason))
  }
  return {
    ...address,
    get authority() {
      return authorities.get()
    },
    proxy: readProxy(address, environment),
    readToken: async () => await token.read(),
    onTokenRejected: () => {
      onRefused().catch((error: unknown) => log.warn({ error: String(error) }, 'failed to read the token'))
    },
  }
}
