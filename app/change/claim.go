package change

import (
	"cmp"
	"os"
	"os/user"
	"strings"

	"gyrum.ai/internal/system/git"
	"gyrum.ai/internal/util/words"
)

// maxClaim is the most bytes that the journal keeps of a claim. No mail address is longer.
const maxClaim = 254

// Claim returns who the user of this process says they are: git's user.email for a catalog, or else
// the local account. It runs git, because an includeIf can decide the address.
func Claim(catalog string, getenv func(string) string) string {
	if _, err := os.Stat(catalog); err != nil { // an undo needs no catalog
		catalog = "/"
	}
	email, _ := git.Checkout{Dir: catalog}.Line("config", "user.email") // git may be missing

	account := getenv("USER")
	if current, err := user.Current(); err == nil {
		account = current.Username
	}
	return cmp.Or(email, getenv("SUDO_USER"), account)
}

// storedClaim returns a claim as one short line without control characters.
func storedClaim(claim string) string {
	return words.Printable(strings.ToValidUTF8(claim[:min(len(claim), maxClaim)], "?"))
}
