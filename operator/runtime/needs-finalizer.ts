// Decides whether a FederatedRound or an EdgeModel still has to get our finalizer. Pure.
import { FINALIZER, HELM_TEST_NAME } from '#crds/common/names.ts'

export const needsFinalizer = ({ name, finalizers }: { name: string; finalizers: string[] }): boolean =>
  name !== HELM_TEST_NAME && !finalizers.includes(FINALIZER)
