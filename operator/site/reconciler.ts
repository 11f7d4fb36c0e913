// Admits each Site at the hub, and signs what the site gets: its orders and the center's public keys.
import { PREFLIGHT_ANNOTATION } from '#crds/common/names.ts'
import type { SiteStatus } from '#crds/site/site.ts'
import { getPublicKey } from '#federation/privacy/masking/keys.ts'
import { SiteProbe, createDocumentSigner, digestValue, verifyDocument } from '#federation/sites/documents.ts'
import { SitePlan } from '#federation/wire/generated/tributary.ts'
import { tryParseJson } from '#util/attempt.ts'
import type { Trust } from '../bootstrap/trust.ts'
import type { SiteCalls } from '../hub-client/hub-client.ts'
import { tryHubCall } from '../hub-client/hub-result.ts'
import type { Caches } from '../runtime/caches.ts'
import { sites } from '../runtime/custom-resources.ts'
import type { Reconciler } from '../runtime/reconcile.ts'
import { conditionEvents } from '../runtime/status-events.ts'
import { toObserved } from '../runtime/views.ts'
import { listAssignments } from './assignments.ts'
import { type SiteAction, type SiteObservation, decideSite } from './decide.ts'

export interface SiteSettings {
  hub: SiteCalls
  /** The operator's certificate key. */
  secret: string
  /** It changes in place during a rotation. */
  trust: Pick<Trust, 'hubAuthority' | 'signingPublicKey'>
}

export function siteReconciler(
  sources: Caches & { now: () => number },
  { hub, secret, trust }: SiteSettings,
): Reconciler<SiteObservation, SiteStatus, SiteAction> {
  const sign = createDocumentSigner(secret)
  const operatorKey = getPublicKey('Ed25519', secret)
  const serials = new Map<string, { content: string; serial: number }>()
  /** `held` is what the site has. It is higher than the time if an operator's clock was ahead. */
  const withSerial = <Content>(key: string, document: Content, held = 0): Content & { serial: number } => {
    const content = digestValue(document)
    const last = serials.get(key) ?? { content: '', serial: 0 }
    const isCurrent = last.content === content && last.serial >= held
    const serial = isCurrent ? last.serial : Math.max(sources.now(), last.serial + 1, held + 1)
    serials.set(key, { content, serial })
    return { ...document, serial }
  }
  const revoke = async (name: string): Promise<undefined> => {
    serials.delete(name)
    await hub.applySite(SitePlan.create({ name }))
  }
  return {
    type: sites,
    observe: async ({ name }) => {
      const resource = sources.sites.get(name)
      if (!resource) return revoke(name)
      const state = await tryHubCall(() => hub.readSite(name))
      const signed = state.kind === 'known' ? state.state.report : undefined
      return {
        ...listAssignments(sources, resource),
        probe: SiteProbe.safeParse(tryParseJson(resource.metadata.annotations?.[PREFLIGHT_ANNOTATION] ?? ''))
          .data,
        now: sources.now(),
        site: toObserved(resource),
        isNameTaken: sources.nodes.get(name)?.kind !== resource.kind,
        hub: state,
        report: verifyDocument('report', signed ?? '', resource.spec.publicKey),
      }
    },
    subject: ({ site }) => site,
    decide: decideSite,
    transitions: (before, after) => conditionEvents('Site', before?.conditions, after.conditions),
    act: async (action, { site: { name, spec }, report }) => {
      if (action.kind === 'revoke') return revoke(name)
      const keys = {
        formatVersion: 1,
        operatorKey,
        authorities: trust.hubAuthority,
        signingKeys: trust.signingPublicKey,
      } as const
      const orders = sign('orders', withSerial(name, action.orders, report?.serial))
      return hub.applySite({ ...spec, name, orders, trust: sign('trust', withSerial('', keys)) })
    },
  }
}
