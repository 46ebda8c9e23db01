/** A shared list of child names that counts the names that its readers take. */
import type { SharedNames } from '../../src/service/response.js'

export class CountedNames implements SharedNames {
  reads = 0
  readonly length: number
  readonly characters: number

  constructor(private readonly names: readonly string[]) {
    this.length = names.length
    this.characters = names.reduce((sum, name) => sum + name.length, 0)
  }

  /** Returns `count` distinct names of `characters` each. */
  static of(count: number, characters: number): CountedNames {
    return new CountedNames(Array.from({ length: count }, (_, index) => `${index}`.padStart(characters, 'n')))
  }

  from(name: string): Iterable<string> {
    return this.count(this.names.slice(this.names.indexOf(name)))
  }

  [Symbol.iterator](): Iterator<string> {
    return this.count(this.names)
  }

  private *count(names: readonly string[]): Generator<string, void> {
    for (const name of names) {
      this.reads += 1
      yield name
    }
  }
}
