import type { Container, Pod } from '../kube/resources.ts'

/** Returns Tributary's container. It is not always the first, because a service mesh may put its proxy before it. */
export function findOwnContainer({ spec }: Pod): Container | undefined {
  const isOwn = ({ env }: Container) => env?.some(({ name }) => name.startsWith('TRIBUTARY_'))
  return spec?.containers.find(isOwn) ?? spec?.containers[0]
}

/** Returns the ID of the image that Tributary's container runs, or undefined if the container has not started yet. */
export function findImageId(pod: Pod): string | undefined {
  const own = findOwnContainer(pod)
  const id = pod.status?.containerStatuses?.find(({ name }) => name === own?.name)?.imageID
  return id === '' ? undefined : id
}
