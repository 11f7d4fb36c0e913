// The gRPC Subresources service: the hub's side of the aggregated API. The operator has already authenticated and
// authorized the user, and resolved the EdgeModel's name to its UID.
import { RequestError } from '#federation/coordinator/errors.ts'
import { type CallContext, unary } from '#federation/coordinator/server/grpc.ts'
import { requireUser } from '#federation/coordinator/server/identity.ts'
import type { SubresourceRequest, SubresourcesServer } from '#federation/wire/generated/tributary.ts'
import { findSubresource, type Subresource } from '#federation/wire/subresources.ts'
import type { Campaigns } from '../../campaigns/campaigns.ts'
import type { Models } from '../../models/models.ts'
import type { Model } from '../../models/stored-model.ts'
import { pull, type PullContext } from './pull.ts'
import type { Pushes } from './pushes.ts'
import { listVersions } from './versions.ts'

interface SubresourcesContext extends CallContext, PullContext {
  readonly models: Models
  readonly campaigns: Campaigns
  readonly pushes: Pushes
  readonly operatorUsername: string
}

/** Returns bytes, or an object that is sent as JSON. */
type Handler = (model: Model, request: SubresourceRequest) => Promise<object> | object

export function createSubresourcesService(context: SubresourcesContext): SubresourcesServer {
  const handlers: Record<Subresource, Handler> = {
    push: (model, request) => context.pushes.receive(model, request),
    pull: (model, { parameters }) => pull(context, model, parameters),
    versions: (model, { parameters }) =>
      listVersions(model, parameters, (uid) => context.campaigns.get(uid)?.plan.name),
  }
  return {
    call: unary(context, async (request: SubresourceRequest, identity) => {
      requireUser(identity, context.operatorUsername)
      const { modelUid } = request
      const { subresource } = findSubresource('edgemodels', request.subresource) ?? {}
      if (!subresource)
        throw new RequestError(
          'unavailable',
          'HubOutdated',
          `the hub has no subresource ${request.subresource}`,
        )
      const model = context.models.get(modelUid)
      if (!model) {
        const detail = 'the hub has not received this EdgeModel yet; its conditions tell why'
        throw new RequestError('unavailable', 'ModelUnknown', detail)
      }
      const result = await handlers[subresource](model, request)
      return Buffer.isBuffer(result)
        ? { contentType: 'application/octet-stream', body: result }
        : { contentType: 'application/json', body: Buffer.from(JSON.stringify(result)) }
    }),
  }
}
