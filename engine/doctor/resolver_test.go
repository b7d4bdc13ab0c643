package doctor

import (
	"fmt"
	"slices"
	"testing"

	"gyrum.ai/internal/record/verdict"
)

// No test here sends a query. TestAllRoutesJudgeAlike does that, to a name server in its own test hosts.

func TestTestsAskNoNameServer(t *testing.T) {
	if got := <-askNameServers(t.Context(), Machine{}.Endpoints.ResolvConf); got != verdict.NotAsked {
		t.Errorf("got %v", got)
	}
}

func TestParseNameServers(t *testing.T) {
	for content, want := range map[string]string{
		"": "[]",
		"search a\nnameserver 192.0.2.1 # first\n#nameserver 192.0.2.2\nnameserver\tfe80::1%eth0": "[192.0.2.1:53 [fe80::1%eth0]:53]",
		"nameserver dns.example\n nameserver 192.0.2.1\nnameserver":                               "[]",
		"nameserver ::1\nnameserver ::2\nnameserver ::3\nnameserver ::4\n":                        "[[::1]:53 [::2]:53 [::3]:53]",
	} {
		if got := fmt.Sprint(parseNameServers(content)); got != want {
			t.Errorf("%q: got %s, want %s", content, got, want)
		}
	}
}

func TestClassifyReply(t *testing.T) {
	query := rootQuery()
	reply := func(idOffset, flags, code byte) []byte {
		message := slices.Clone(query)
		message[0] += idOffset
		message[2] = flags
		message[3] = code
		return message
	}
	for name, c := range map[string]struct {
		reply []byte
		want  verdict.Resolver
	}{
		"an answer":        {reply(0, flagResponse, codeNoError), verdict.Resolving},
		"no such name":     {reply(0, flagResponse, codeNoSuchName), verdict.Resolving},
		"a server failure": {reply(0, flagResponse, codeServerFailed), verdict.Refusing},
		"another ID":       {reply(1, flagResponse, codeNoError), verdict.Silent},
		"an echo":          {query, verdict.Silent},
		"a fragment":       {query[:3], verdict.Silent},
	} {
		if got, _ := classifyReply(query, c.reply); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func FuzzResolver(f *testing.F) {
	f.Add("nameserver 192.0.2.1\n")
	f.Fuzz(func(t *testing.T, input string) {
		servers := parseNameServers(input)
		for _, server := range servers {
			if !server.IsValid() || len(servers) > maxNameServers {
				t.Errorf("got %v", servers)
			}
		}
		if answer, _ := classifyReply(rootQuery(), []byte(input)); len(input) < headerSize && answer != verdict.Silent {
			t.Errorf("a fragment counts as %v", answer)
		}
	})
}
