package jail

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	ll "github.com/landlock-lsm/go-landlock/landlock/syscall"
	"golang.org/x/sys/unix"

	"gyrum.ai/internal/backend/program"
)

const queriesFromDomains = 20

// queryFromSeparateDomains gives each thread a Landlock domain of its own, as a check does before
// version 8 of Landlock. It then runs queries, and prints what each has received from the socket.
func queryFromSeparateDomains(self, socket string) error {
	ruleset, err := ll.LandlockCreateRuleset(&ll.RulesetAttr{HandledAccessFS: ll.AccessFSMakeBlock}, 0)
	if err != nil {
		return err
	}
	err = ll.AllThreadsPrctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
	if err != nil {
		return err
	}
	err = ll.AllThreadsLandlockRestrictSelf(ruleset, 0)
	if err != nil {
		return err
	}

	dial := program.Command{Argv: []string{self, "dial", "unix", socket}}
	for range queriesFromDomains {
		result, err := Runner{}.Query(context.Background(), dial, socket)
		if err != nil {
			return err
		}
		fmt.Print(result.Output)
	}
	return nil
}

func TestAQueryReachesItsSocketFromAConfinedCheck(t *testing.T) {
	_, err := ll.LandlockGetABIVersion()
	if err != nil {
		t.Skipf("needs Landlock: %v", err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	socket := listen(t, "unix", t.TempDir()+"/own")

	output, err := exec.Command(self, "domains", socket).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	if string(output) != strings.Repeat("hello", queriesFromDomains) {
		t.Errorf("got %s", output)
	}
}
