package advice

// UnescapedSecret is what to do about a special character in a secret. It names no filter that
// escapes, because the wrong one would change the password.
const UnescapedSecret = "if the file gives that character a meaning, as a script does, add the filter " +
	"for its syntax from docs/reference/values.md; if it takes the value as it is, write ${secret:NAME|raw}"
