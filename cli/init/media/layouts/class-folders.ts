// One directory per class, as torchvision's ImageFolder reads it.
import { MAX_CLASSES } from '../../columns/profile.ts'
import { isMostlyNested, isSplit, type Layout, type Listing } from './layout.ts'

const NO_CLASS =
  /^(?:(?:fold|batch|shard)[-_ ]?\d+|(?:jpeg)?images?|imgs?|audio|wavs?|clips|files|data|segmentation(?:class|object)|obj_\w+_data)$/i
/** Speech Commands has long recordings to mix into the others. */
const NOISE = '_background_noise_'

export function readClassFolders({ media, others }: Listing): Layout | undefined {
  // A few deeper files are albums within a class.
  const isDeep = isMostlyNested(media)
  const parents = media
    .flatMap(
      (name) =>
        name
          .split('/')
          .slice(0, -1)
          .at(isDeep ? -1 : 0) ?? [],
    )
    .filter((name) => name !== NOISE)
  const classes = [...new Set(parents)]
  if (2 * parents.length < media.length || classes.length > MAX_CLASSES) return undefined
  // Beside other classes, "train" is a vehicle.
  if (classes.every((name) => NO_CLASS.test(name) || isSplit(name))) return undefined
  const notes = others.includes('testing_list.txt')
    ? ['testing_list.txt is not read, so its files are training data too']
    : []
  return { name: 'class folders', labels: { type: 'Folder', ...(isDeep && { level: -1 }) }, parents, notes }
}
