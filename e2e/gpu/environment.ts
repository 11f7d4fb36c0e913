// Tests always use SwiftShader, a software Vulkan driver, even if the machine has a GPU.
import path from 'node:path'
import { stateFolder } from '#build/common/paths.ts'

export const DRIVER_FOLDER = path.join(stateFolder, 'software-gpu')
export const DRIVER_FILES = ['vk_swiftshader_icd.json', 'libvk_swiftshader.so'] as const

/** These variables must be set before the process starts. */
export const SOFTWARE_GPU = {
  LD_LIBRARY_PATH: DRIVER_FOLDER,
  VK_ICD_FILENAMES: path.join(DRIVER_FOLDER, DRIVER_FILES[0]),
}
