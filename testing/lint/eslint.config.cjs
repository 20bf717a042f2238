const js = require("@eslint/js");
const globals = require("globals");

// The console runs in a browser, and everything else in Node.
const consoleSources = ["**/console/ui/**", "**/oidc/ui/**"];

module.exports = [
  js.configs.recommended,
  { files: ["**/!(*.*)"] }, // scripts without a suffix
  { files: consoleSources, languageOptions: { globals: globals.browser } },
  { ignores: consoleSources, languageOptions: { globals: globals.node } },
];
