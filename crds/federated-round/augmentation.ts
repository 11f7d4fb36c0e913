// spec.training.augmentation of a FederatedRound.
import * as z from 'zod'

export const Augmentation = z
  .object({
    horizontalFlip: z.boolean().optional().describe('Mirrors half of the images, and their label masks.'),
    randomCropPixels: z
      .int()
      .min(1)
      .max(256)
      .optional()
      .describe(
        "Images: shifts the crop by up to this many pixels in each direction. Where the crop leaves the image, the image's edge pixels are repeated.",
      ),
    brightness: z
      .number()
      .gt(0)
      .max(1)
      .optional()
      .describe('Images: varies the brightness. For example, 0.2 multiplies the pixels by 0.8 to 1.2.'),
    contrast: z
      .number()
      .gt(0)
      .max(1)
      .optional()
      .describe(
        "Images: varies the contrast. For example, 0.2 multiplies each pixel's distance from the mean gray by 0.8 to 1.2.",
      ),
    shiftSeconds: z
      .number()
      .gt(0)
      .max(86_400)
      .optional()
      .describe('Audio: shifts the recording by up to this time in either direction. Silence fills the gap.'),
    gainDecibels: z
      .number()
      .gt(0)
      .max(40)
      .optional()
      .describe('Audio: raises or lowers the volume by up to this many decibels.'),
  })
  .describe(
    "Random changes to the training samples, drawn with training.seed. They apply before normalization, in this order: flip, crop, brightness and contrast for images, or shift and gain for audio. Evaluation uses unchanged samples. With any change other than horizontalFlip, training cannot cache the output of the model's frozen first layers (its backbone).",
  )
