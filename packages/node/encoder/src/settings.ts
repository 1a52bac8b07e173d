import type { Setting } from '@rollcall/settings'

export const ENCODER_SETTINGS = [
  {
    key: 'search.model',
    kind: 'text',
    path: true,
    default: '',
    reason:
      'Sentence encoder for the search of tools; the same on every node. A folder, or the name of an ONNX model at Hugging Face, such as Xenova/all-MiniLM-L6-v2, which the node downloads once. It needs the npm package onnxruntime-node. Empty: search uses its table of word vectors alone.',
  },
] as const satisfies readonly Setting[]
