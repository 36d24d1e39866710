/** Checks values against JSON Schemas. It may take long, so the server runs it in a thread. */

import { Ajv, type ErrorObject, type Options, type ValidateFunction } from 'ajv'
import formats from 'ajv-formats'
import { Ajv2019 } from 'ajv/dist/2019.js'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { CORE_SCHEMA, load, mergeTag } from 'js-yaml'
import { RE2JS } from 're2js'
import { reasonOf } from '../../../base/reason.ts'

export interface CheckTask {
  readonly schemas: readonly { readonly pattern: string; readonly text: string }[]
  readonly values: readonly {
    /** The key, in quotes. */
    readonly name: string
    readonly value: Uint8Array
    /** Indexes into `schemas`. Undefined if the value is itself a schema. */
    readonly schemas: readonly number[] | undefined
  }[]
}

export interface ValueCheckResult {
  readonly problems: string[]
  readonly warnings: string[]
}

interface Compiled {
  readonly validate: ValidateFunction
  readonly warnings: readonly string[]
}

const DEPTH_MAX = 64
/** YAML's aliases can repeat a part without bound. No plain value of 1.5 MiB has this many. */
const PARTS_MAX = 1_000_000
const COMPILED_MAX = 1000
const MESSAGE_LENGTH = 300
const YAML = { schema: CORE_SCHEMA.withTags(mergeTag), maxDepth: 2 * DEPTH_MAX }
const DRAFTS = { '2020-12': Ajv2020, '2019-09': Ajv2019, 'draft-07': Ajv, 'draft-06': Ajv }
/** Helm's charts name no draft in this way. */
const ANY_DRAFT = /json-schema\.org\/schema#?$/
const NO_TYPE = 'the schema has no "type", so values of other types pass its rules'
const DOCUMENT_NAME = /\.(?:json|ya?ml)"$/i

const compiled = new Map<string, Compiled>()
const invalid = new Set<string>()

export function checkValues({ schemas, values }: CheckTask): ValueCheckResult {
  const result: ValueCheckResult = { problems: [], warnings: [] }
  for (const { name, value, schemas: indexes } of values) {
    let subject = `the schema ${name} is invalid`
    try {
      if (indexes === undefined) result.warnings.push(...compile(textOf(value)).warnings)
      for (const { pattern, text } of indexes?.flatMap((index) => schemas[index] ?? []) ?? []) {
        const validate = validatorOf(text)
        if (validate === undefined) continue
        subject = `${name} breaks the schema ${pattern}`
        if (!admits(validate, name, value)) throw new Error(describe(validate.errors ?? []))
      }
    } catch (error) {
      const [reason = ''] = reasonOf(error).split('\n', 1)
      result.problems.push(`${subject}: ${reason.slice(0, MESSAGE_LENGTH)}`)
    }
  }
  return result
}

/** Releases before 0.4.0 let anybody store anything under a schema's key. Such a value guards nothing. */
function validatorOf(text: string): ValidateFunction | undefined {
  if (invalid.has(text)) return undefined
  try {
    return compile(text).validate
  } catch {
    if (invalid.size === COMPILED_MAX) invalid.clear()
    invalid.add(text)
    return undefined
  }
}

/** Throws for a syntax error. Without an extension, the value is text if the schema asks for that. */
function admits(validate: ValidateFunction, name: string, value: Uint8Array): boolean {
  if (DOCUMENT_NAME.test(name)) return validate(bounded(parsed(name, textOf(value))))
  // A program would get the byte order mark, or the quotes of a JSON string, so they count.
  const text = textOf(value, true)
  let data: unknown
  let syntaxError: string | undefined
  try {
    data = bounded(parsed(name, text))
  } catch (error) {
    syntaxError = reasonOf(error)
  }
  const isValid = validate(typeof data === 'string' ? text : data)
  if (!isValid && validate.errors?.some((error) => asksFor(text, error))) return validate(text)
  if (syntaxError !== undefined) throw new Error(syntaxError)
  return isValid
}

/** Whether the broken rule asks for a string, or for this very text. */
function asksFor(text: string, { instancePath, params }: ErrorObject): boolean {
  const { type, allowedValues, allowedValue } = params as Record<string, unknown>
  const texts = [allowedValues, allowedValue].flat()
  return instancePath === '' && (String(type).includes('string') || texts.includes(text))
}

function compile(text: string): Compiled {
  const known = compiled.get(text)
  if (known !== undefined) return known
  // With $async, Ajv would return a promise, which counts as a pass.
  const { $schema = '2020-12', $async: _, ...schema } = objectOf(bounded(JSON.parse(text)))
  const draft = String($schema).replace(ANY_DRAFT, '2020-12')
  const [, Draft] = Object.entries(DRAFTS).find(([name]) => draft.includes(name)) ?? []
  if (Draft === undefined) throw new Error(`$schema must name ${Object.keys(DRAFTS).join(', ')}`)
  const warnings = new Set<string>()
  const warn = (message: string): void => {
    // Published schemas often omit a type further down, but at the top any text would pass.
    if (/missing type .*#" \(strictTypes/.test(message)) warnings.add(NO_TYPE)
    else if (!message.endsWith('(strictTypes)')) warnings.add(message.replace('strict mode: ', ''))
  }
  const options: Options = {
    ...{ strict: false, strictSchema: 'log', strictTypes: 'log', strictNumbers: true },
    ownProperties: true,
    logger: { log: warn, warn, error: warn },
    code: { regExp: Object.assign(linearPattern, { code: 'linearPattern' }) },
  }
  const ajv = formats.default(new Draft(options), { keywords: false })
  // Ajv would refuse an unknown format. `url` is in no draft, and its regular expression backtracks.
  const get = (all: Ajv['formats'], name: string): unknown => {
    if (Object.hasOwn(all, name) && name !== 'url') return all[name]
    warnings.add(`unknown format: ${JSON.stringify(name)}`)
    return true
  }
  Object.assign(ajv, { formats: new Proxy(ajv.formats, { get }) })
  const validate = ajv.compile(schema)
  if (compiled.size === COMPILED_MAX) compiled.clear()
  const result = { validate, warnings: [...warnings] }
  compiled.set(text, result)
  return result
}

function objectOf(schema: unknown): Readonly<Record<string, unknown>> {
  if (typeof schema === 'boolean') return schema ? {} : { not: {} }
  if (typeof schema === 'object' && schema !== null && !Array.isArray(schema)) return { ...schema }
  throw new Error('a schema is a JSON object')
}

/** Ajv tells patterns apart by their `toString`. */
function linearPattern(pattern: string): { test(text: string): boolean; toString(): string } {
  const expression = RE2JS.compile(RE2JS.translateRegExp(pattern))
  return { test: (text) => expression.matcher(text).find(), toString: () => pattern }
}

function textOf(value: Uint8Array, ignoreBOM = false): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM }).decode(value)
  } catch {
    throw new Error('the value is not UTF-8')
  }
}

/** The key's extension decides the syntax. Without one, the text decides. */
function parsed(name: string, text: string): unknown {
  if (/\.ya?ml"$/i.test(name)) return load(text, YAML)
  try {
    return JSON.parse(text)
  } catch (error) {
    // The parser's message would quote the value, which may be a secret.
    const [place = ''] = / at position \d+/.exec(reasonOf(error)) ?? []
    if (DOCUMENT_NAME.test(name) || /^\s*[[{]/.test(text))
      throw new Error(`the value is not valid JSON${place}`)
  }
  const isYaml = /^[ \t]*(?:- |[\w"'./-]+:(?:\s|$))/m.test(text)
  return isYaml ? load(text, YAML) : text
}

function bounded(value: unknown): unknown {
  let parts = 0
  const visit = (part: unknown, depth: number): void => {
    if (depth > DEPTH_MAX || ++parts > PARTS_MAX) {
      throw new Error(`the value has more than ${DEPTH_MAX} levels or a million parts`)
    }
    if (typeof part !== 'object' || part === null) return
    for (const inner of Object.values(part)) visit(inner, depth + 1)
  }
  visit(value, 0)
  return value
}

/** Names the field and the rule. With `anyOf` there is one error for each alternative. */
function describe(errors: readonly ErrorObject[]): string {
  const sentences = errors.slice(0, 4).map(({ instancePath, message, keyword, params }) => {
    const { allowedValues, allowedValue, additionalProperty, unevaluatedProperty } =
      params as Record<string, unknown>
    const detail = allowedValues ?? allowedValue ?? additionalProperty ?? unevaluatedProperty
    const field = instancePath === '' ? 'the value' : `the field ${instancePath}`
    const rule = detail === undefined ? keyword : `${keyword}: ${JSON.stringify(detail)}`
    return `${field} ${message?.replace('NOT', 'not')} (${rule})`
  })
  return sentences.join('; ')
}
