// Checks a container trainer against the chart's trainers.allowed. Pure. One entry must allow everything about the
// trainer: entries do not add up.
import * as z from 'zod'
import type { ContainerTrainer } from '#crds/federated-round/trainer.ts'
import { IMAGE_PATTERN, IMAGE_PATTERN_HINT, matchesImage } from './image-pattern.ts'

export const NAMESPACE_PATTERN = /^(\*|[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)$/

export const AllowedTrainer = z
  .strictObject({
    image: z.string().max(512).regex(IMAGE_PATTERN, `expected ${IMAGE_PATTERN_HINT}`),
    namespaces: z.array(z.string().regex(NAMESPACE_PATTERN, 'expected the name of a namespace, or *')).min(1),
    command: z.array(z.string()).min(1).optional(),
    anyCommand: z.boolean().optional(),
    supplementalGroups: z.array(z.int().min(1).max(2147483647)).optional(),
  })
  .refine(({ command, anyCommand }) => !(command && anyCommand), 'set command or anyCommand, not both')
export type AllowedTrainer = z.output<typeof AllowedTrainer>

/** `All` is for local runs, where the user has allowed the trainer on the command line. A chart cannot set it. */
export type AllowedTrainers = readonly AllowedTrainer[] | 'All'

type Trainer = Pick<ContainerTrainer, 'image' | 'command' | 'supplementalGroups'>

/** Returns why the trainer may not run, with the remedy; undefined if it may. Reveals nothing of the entries. */
export function explainNotAllowed(
  allowed: AllowedTrainers,
  trainer: Trainer,
  namespace: string,
): string | undefined {
  if (allowed === 'All') return undefined
  const { image, command, supplementalGroups } = trainer
  const checks: [what: string, allows: (entry: AllowedTrainer) => boolean][] = [
    [`image ${image}`, (entry) => matchesImage(entry.image, image)],
    [
      `this image in namespace ${namespace}`,
      ({ namespaces }) => namespaces.includes('*') || namespaces.includes(namespace),
    ],
    [
      command ? 'this command' : "this image's own entrypoint",
      (entry) => entry.anyCommand === true || JSON.stringify(entry.command) === JSON.stringify(command),
    ],
    [
      'these supplementalGroups',
      (entry) => (supplementalGroups ?? []).every((group) => entry.supplementalGroups?.includes(group)),
    ],
  ]
  let remaining = allowed
  for (const [what, allows] of checks) {
    remaining = remaining.filter(allows)
    if (remaining.length > 0) continue
    const entry = JSON.stringify({ image, namespaces: [namespace], command, supplementalGroups })
    return `the chart does not allow ${what}: ask an administrator to add ${entry} to its value trainers.allowed`
  }
  return undefined
}
