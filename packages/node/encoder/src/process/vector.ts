/** A direction in eight bits for each dimension, which ranks like the original in a quarter of the memory. */
export interface Vector {
  readonly numbers: Int8Array
  readonly norm: number
}

const dot = (a: Int8Array, b: Int8Array): number => {
  let sum = 0
  for (let at = 0; at < a.length; at++) sum = (sum + Math.imul(a[at] as number, b[at] as number)) | 0
  return sum
}

export const vectorOf = (numbers: Int8Array): Vector => ({ numbers, norm: Math.sqrt(dot(numbers, numbers)) || 1 })

export const quantized = (values: Float32Array): Vector => {
  const scale = 127 / values.reduce((most, value) => Math.max(most, Math.abs(value)), 0)
  return vectorOf(new Int8Array(values.map((value) => Math.round(value * scale))))
}

export const cosine = (a: Vector, b: Vector): number => dot(a.numbers, b.numbers) / (a.norm * b.norm)
