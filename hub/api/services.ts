// Assembles the hub's gRPC services and HTTP routes from its parts.
import { X509Certificate } from 'node:crypto'
import { participationService } from '#federation/coordinator/nodes/participation.ts'
import { BlobServer } from '#federation/coordinator/server/blob-server.ts'
import type { Routes, Exchange } from '#federation/coordinator/server/http.ts'
import {
  type Authenticator,
  type ReviewedIdentity,
  endOnRevocation,
} from '#federation/coordinator/server/identity.ts'
import type { HubMetrics } from '#federation/coordinator/server/metrics.ts'
import type { MuxOptions } from '#federation/coordinator/server/server.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { SpareFiles } from '#federation/coordinator/store/spare-files.ts'
import { Uploads } from '#federation/coordinator/updates/uploads.ts'
import { certificateId } from '#federation/wire/endpoint.ts'
import {
  AggregationService,
  CollectionService,
  ControlService,
  DistributionService,
  ParticipationService,
  RecoveryService,
  SubresourcesService,
  SitesService,
} from '#federation/wire/generated/tributary.ts'
import { resolveLive } from '#util/live.ts'
import { SITE_TRUST_PATH } from '#federation/sites/documents.ts'
import { createBlobAccess } from './blob-access.ts'
import type { ChangeNotifier } from './change-notifier.ts'
import { createCollectionService } from './collection.ts'
import { createControlService, toProfileChange } from './control.ts'
import { createDistributionService } from './distribution.ts'
import type { Pushes } from './subresources/pushes.ts'
import { createSubresourcesService } from './subresources/service.ts'
import type { Campaigns } from '../campaigns/campaigns.ts'
import { aggregationService } from '../campaigns/zones/service.ts'
import type { AgentStreams } from '../fleet/agent-streams.ts'
import type { Collectors, ProfileKey } from '../fleet/collectors.ts'
import type { Fleet } from '../fleet/fleet.ts'
import type { NodeLedger } from '../fleet/node-ledger.ts'
import type { NodeTrust } from '../fleet/node-trust.ts'
import type { Models } from '../models/models.ts'
import { DEFAULT_IDLE_MS, type HubOptions } from '../options.ts'
import { createRecoveryService } from '../recovery/upload-service.ts'
import type { Twins } from '../twins/store/twins.ts'
import { withSiteIdentities } from '../sites/identity.ts'
import type { SiteRegistry } from '../sites/registry.ts'
import { createSitesService, serveSiteTrust } from '../sites/service.ts'

export interface HubParts {
  readonly agents: AgentStreams
  readonly blobs: BlobStore
  readonly campaigns: Campaigns
  readonly changes: ChangeNotifier
  readonly collectors: Collectors
  readonly fleet: Fleet
  readonly identities: Authenticator
  readonly ledger: NodeLedger
  readonly metrics: HubMetrics
  readonly models: Models
  readonly pushes: Pushes
  readonly sites: SiteRegistry
  readonly spares: SpareFiles
  readonly trust: NodeTrust
  readonly twins: Twins
}

export function createServices(parts: HubParts, options: HubOptions): MuxOptions['services'] {
  const { clock, logger, operatorUsername, agentUsername, tokenKeys, instance } = options
  const { models, changes } = parts
  const shared = { ...parts, logger, clock }
  // Only the services with this context accept a site's token.
  const withSites = { ...shared, identities: withSiteIdentities({ ...options, ...parts }) }
  const readTrust = () => ({
    signingKey: models.signedWith,
    certificate: certificateId(new X509Certificate(resolveLive(options.tls).certificate)),
    groups: parts.trust.group(),
  })
  const control = { ...shared, operatorUsername, instance }
  const collection = {
    ...shared,
    tokenKeys,
    listProfiles: options.listProfiles,
    onChange: (profile: ProfileKey): void => changes.notify(toProfileChange(profile), ''),
  }
  const distribution = { ...withSites, agentUsername, recovery: models.recovery, deletions: models.deletions }
  const uploads = { ...distribution, idleMs: options.idleMs ?? DEFAULT_IDLE_MS }
  const aggregation = { ...shared, tokenKeys, agentUsername }
  const files = { ...control, signingKey: options.signingKey }
  return [
    { definition: AggregationService, implementation: aggregationService(aggregation) },
    { definition: CollectionService, implementation: createCollectionService(collection) },
    {
      definition: ControlService,
      implementation: createControlService({ ...control, readTrust }),
      bypassesLimit: true,
    },
    { definition: DistributionService, implementation: createDistributionService(distribution) },
    { definition: RecoveryService, implementation: createRecoveryService(uploads) },
    { definition: SubresourcesService, implementation: createSubresourcesService(files) },
    { definition: ParticipationService, implementation: participationService(withSites) },
    { definition: SitesService, implementation: createSitesService(withSites) },
  ]
}

export function createRoutes(parts: HubParts, options: HubOptions): Routes {
  const { clock, kernels, idleMs = DEFAULT_IDLE_MS } = options
  const onTransfer = ({ nodeName }: ReviewedIdentity, bytes: number) => parts.ledger.addBytes(nodeName, bytes)
  const shared = { metrics: parts.metrics, idleMs, onTransfer }
  const access = createBlobAccess(parts.models, parts.campaigns, options)
  const blobs = new BlobServer({ ...shared, ...access, blobs: parts.blobs })
  const { campaigns, spares } = parts
  const uploads = new Uploads({ ...shared, campaigns, clock, kernels, spares })
  const identities = withSiteIdentities({ ...options, ...parts })
  const identify = async ({ request, response }: Exchange): Promise<ReviewedIdentity> => {
    const identity = await identities.identify(request.headers.authorization)
    endOnRevocation(identity, response, () => response.destroy())
    return identity
  }
  return {
    blob: async (exchange, digest) => blobs.serve(exchange, await identify(exchange), digest),
    update: async (exchange, key) => uploads.serve(exchange, await identify(exchange), key),
    others: new Map([[SITE_TRUST_PATH, (exchange) => serveSiteTrust(parts.sites, exchange)]]),
  }
}
