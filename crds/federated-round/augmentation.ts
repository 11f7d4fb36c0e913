// spec.training.augmentation of a FederatedRound.
import * as z from 'zod'

export const Augmentation = z
  .object({
    horizontalFlip: z.boolean().optional().describe('Images: mirrors half of the samples, and their masks.'),
    randomCropPixels: z
      .int()
      .min(1)
      .max(256)
      .optional()
      .describe(
        'Images: moves the crop by up to this many pixels in each direction. Beyond the image, its edge is repeated.',
      ),
    brightness: z
      .number()
      .gt(0)
      .max(1)
      .optional()
      .describe('Images: 0.2 multiplies the pixels by a factor from 0.8 to 1.2.'),
    contrast: z
      .number()
      .gt(0)
      .max(1)
      .optional()
      .describe(
        "Images: 0.2 multiplies the pixels' distance from the mean gray by a factor from 0.8 to 1.2.",
      ),
    shiftSeconds: z
      .number()
      .gt(0)
      .max(86_400)
      .optional()
      .describe('Audio: moves the recording by up to this time in either direction, and fills with silence.'),
    gainDecibels: z
      .number()
      .gt(0)
      .max(40)
      .optional()
      .describe('Audio: changes the level by up to this much, up or down.'),
  })
  .describe(
    'Random changes to training samples, drawn from the seed. They apply in the order of these fields, before normalization. Evaluation uses none. With any change other than horizontalFlip, training cannot cache the features of a frozen backbone.',
  )
