/** A bundler plugin that removes zod's conversion to JSON Schema, which only the API reference uses. */
export const trimZod = {
  name: 'trim-zod',
  transform: {
    filter: { id: /zod.v4.classic.schemas\.js$/ },
    handler: (code: string): string =>
      code.replace(/^ +.*(processJSONSchema = \(ctx|JSONSchemaMethod\().*[;,]$/gm, ''),
  },
}
