// Tests compute on SwiftShader, a Vulkan driver in software, whatever GPU the machine has.
import path from 'node:path'
import { stateFolder } from '../cluster/paths.ts'

export const DRIVER_FOLDER = path.join(stateFolder, 'software-gpu')
export const DRIVER_FILES = ['vk_swiftshader_icd.json', 'libvk_swiftshader.so'] as const

/** A process needs these from its start. */
export const SOFTWARE_GPU = {
  LD_LIBRARY_PATH: DRIVER_FOLDER,
  VK_ICD_FILENAMES: path.join(DRIVER_FOLDER, DRIVER_FILES[0]),
}
