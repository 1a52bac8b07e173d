import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { SeededRandom } from '@rollcall/testkit'

describe('SeededRandom', () => {
  it('implements sfc32: equal to the reference of PractRand for this state', () => {
    // Output of a C program with PractRand's sfc32::raw32 and the state that SHA-256 gives for this seed: a 96067445, b
    // 3316f33f, c 80dba989, counter 67cd8ac0.
    const first = [820703812, 580253912, 1656500206, 2188094208, 1225271471, 1944859811, 4134160443, 3188781797]
    const random = new SeededRandom('rollcall')
    assert.deepEqual(
      Array.from({ length: 8 }, () => random.uint32()),
      first,
    )
    for (let i = 8; i < 1_000_000; i++) random.uint32()
    assert.equal(random.uint32(), 3037665918)
  })

  it('gives equal sequences for equal seeds only', () => {
    const draw = (seed: number | string) => Buffer.from(new SeededRandom(seed).bytes(16)).toString('hex')
    assert.equal(draw(7), draw('7'))
    assert.notEqual(draw(7), draw(8))
  })

  it('split depends on the label alone, not on earlier draws', () => {
    const random = new SeededRandom(1)
    const before = random.split('link').next()
    random.next()
    assert.equal(random.split('link').next(), before)
    assert.notEqual(random.split('disk').next(), before)
    assert.notEqual(random.split('link').split('link').next(), before)
  })

  it('is uniformly distributed over [0, 1)', () => {
    const random = new SeededRandom('even')
    const buckets = new Array<number>(10).fill(0)
    for (let i = 0; i < 100_000; i++) {
      const value = random.next()
      assert.ok(value >= 0 && value < 1)
      const bucket = Math.floor(value * 10)
      buckets[bucket] = (buckets[bucket] ?? 0) + 1
    }
    // With nine degrees of freedom, chi-squared exceeds 27.9 once in a thousand. This seed is fixed.
    const chiSquared = buckets.reduce((sum, count) => sum + (count - 10_000) ** 2 / 10_000, 0)
    assert.ok(chiSquared < 27.9, `chi-squared ${chiSquared}`)
  })

  it('returns the requested number of bytes, and integers below the bound', () => {
    const random = new SeededRandom('bytes')
    for (const length of [0, 1, 3, 4, 5, 33]) assert.equal(random.bytes(length).byteLength, length)
    assert.ok(Array.from({ length: 1_000 }, () => random.below(3)).every((n) => n === 0 || n === 1 || n === 2))
  })
})
