/** Finds the named parts of a TypeScript file, so that a link can name one instead of a line. */
import ts from 'typescript'

/** A top-level constant, function or class, a member of such a class, or a premise of src/core/rules.ts. Types do not count. */
export interface Declaration {
  /** Such as `onProposal`, `Storage.persist` or `DISC-4.newer`. It is also the anchor of a link. */
  readonly name: string
  /** The offsets of the declaration, including the comments above it. */
  readonly start: number
  readonly end: number
  /** The offsets of its name. */
  readonly label: { readonly start: number; readonly end: number }
}

/** Returns the declarations in order. A class precedes its members. */
export const declarationsIn = (source: string): readonly Declaration[] => {
  const file = ts.createSourceFile('source.ts', source, ts.ScriptTarget.Latest)
  // A comment at the start of the file describes the file, and not its first declaration.
  const headerEnd = ts.getLeadingCommentRanges(source, 0)?.[0]?.end ?? 0
  const declare = (node: ts.Node, label: ts.Node | undefined, prefix = ''): readonly Declaration[] =>
    label === undefined || !(ts.isIdentifier(label) || ts.isStringLiteral(label))
      ? []
      : [
          {
            name: prefix + label.text,
            start: Math.max(node.pos, headerEnd),
            end: node.end,
            label: { start: label.getStart(file), end: label.end },
          },
        ]
  return file.statements.flatMap((statement) => {
    if (ts.isFunctionDeclaration(statement)) return declare(statement, statement.name)
    if (ts.isClassDeclaration(statement))
      return [
        ...declare(statement, statement.name),
        ...statement.members.flatMap((member) => declare(member, member.name, `${statement.name?.text}.`)),
      ]
    const [constant] = ts.isVariableStatement(statement) ? statement.declarationList.declarations : []
    return [...declare(statement, constant?.name), ...premisesOf(constant).flatMap((each) => declare(each, each.name))]
  })
}

const premisesOf = (constant: ts.VariableDeclaration | undefined): readonly ts.ObjectLiteralElementLike[] => {
  const isPremises = constant !== undefined && ts.isIdentifier(constant.name) && constant.name.text === 'premises'
  const value = isPremises ? constant.initializer : undefined
  return value !== undefined && ts.isObjectLiteralExpression(value) ? value.properties : []
}
