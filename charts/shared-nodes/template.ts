// The admission policies for namespaces with SHARED_NODES_LABEL. They match no request in any other namespace.
import { renderTemplate } from '../helm.ts'
import { NAMESPACES, PROFILES } from './host-paths.ts'
import { COLLECTORS, POD_ACCESS, POD_CHANGES, PODS, TOKENS } from './pods.ts'
import { buildPolicy } from './policy.ts'

export const sharedNodesTemplate = (): string =>
  [PODS, POD_CHANGES, POD_ACCESS, TOKENS, COLLECTORS, PROFILES, NAMESPACES]
    .flatMap(buildPolicy)
    .map(renderTemplate)
    .join('---\n')
