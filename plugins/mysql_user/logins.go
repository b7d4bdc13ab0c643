package mysqluser

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
)

// The server's plugins for the two logins that an account can declare.
const (
	socketMethod   = "unix_socket"
	passwordMethod = "mysql_native_password"
)

// maxNamed is how many accounts a warning names.
const maxNamed = 3

// login is an account as the server sees it when a client connects.
type login struct {
	name, host string
	// standing is declared, system or other. It is empty for an account that does not exist.
	standing string
	// credential is equal for declared accounts of one name that log in alike.
	credential string
	// methods has the plugins with which a declared account can log in.
	methods []string
	// defect is why the server refuses each login to a declared account, or "".
	defect string
}

// parseLogins returns the declared account from the query users, and those with which the server could match its user instead.
func parseLogins(output string, declared guest.Value) (own login, rivals []login) {
	own = login{name: declared.GetText("name"), host: declared.GetText("host")}
	for _, row := range live.Rows(output, "\t", 7) {
		l := login{name: row[1], host: row[2], standing: row[3], credential: row[4], defect: row[6]}
		if row[5] != "" {
			l.methods = live.Split(row[5], ",")
		}
		switch {
		case l.name == own.name && l.host == own.host:
			own = l
		case l.name == own.name || l.name == "":
			rivals = append(rivals, l)
		}
	}
	return own, rivals
}

func (l login) String() string { return "'" + l.name + "'@'" + l.host + "'" }

// isIn reports whether a row of the query users belongs to the account.
func (l login) isIn(row []string) bool { return row[nameColumn] == l.name && row[hostColumn] == l.host }

func (l login) grantsIn(rows [][]string) (grants []string) {
	for _, row := range rows {
		if l.isIn(row) && row[grantColumn] != "" {
			grants = append(grants, row[grantColumn])
		}
	}
	return grants
}

// methodsLostBy returns the methods that the account has beside the declared one.
func (l login) methodsLostBy(declared guest.Value) []string {
	if isAbsent(declared) || !declaresLogin(declared) {
		return nil
	}
	kept := passwordMethod
	if declared.Get("socket").True() {
		kept = socketMethod
	}
	lost := slices.Clone(l.methods)
	if at := slices.Index(lost, kept); at >= 0 {
		lost = slices.Delete(lost, at, at+1)
	}
	for i, method := range lost {
		if method == kept {
			lost[i] += " with another credential"
		}
	}
	return lost
}

// precedes reports whether the server tries the account before another one: the more specific host comes first, then a name before the
// anonymous account, and then the host that sorts last, which puts localhost before 127.0.0.1.
func (l login) precedes(other login) bool {
	if order := slices.Compare(breadth(l.host), breadth(other.host)); order != 0 {
		return order < 0
	}
	if l.name != other.name {
		return other.name == ""
	}
	return l.host > other.host
}

// server has what decides which account a client gets.
type server struct {
	resolvesNames bool
	// accounts has the rows of the declared accounts.
	accounts [][]string
}

// overriddenBy returns the problem that keeps clients from an account.
func overriddenBy(text string) guest.Reason { return guest.Reason{Code: "overridden", Text: text} }

// obstacle returns why clients that the declaration admits do not get the account. The text is
// empty if they do.
func (s server) obstacle(declared guest.Value, own login, rivals []login) guest.Reason {
	if why := s.neverMatches(own.host); why != "" {
		return overriddenBy("no client can match the account, because " + why)
	}
	if declared.Get("socket").True() && !socketClient.matches(own.host) {
		return overriddenBy("nobody can log in, because socket: true works only through the socket; " +
			"write host: localhost")
	}
	if !declaresLogin(declared) && len(own.methods) == 0 {
		return guest.Reason{} // it is not meant for logins
	}
	if own.defect != "" && declaresLogin(declared) {
		return overriddenBy("nobody can log in, because " + own.defect + "; correct that with ALTER USER")
	}

	var intended guest.Reason
	text, named := "", 0
	for _, rival := range rivals {
		why := s.hiding(own, rival, declared.Get("socket").True())
		switch {
		case why == "":
		case rival.standing == "declared":
			intended = guest.Reason{Code: "overruled", Text: why}
		case named == maxNamed:
			return overriddenBy(text + "; further accounts hide it too")
		default:
			named++
			text = guest.Join(text, "; ", why)
		}
	}
	if text == "" {
		return intended
	}
	return overriddenBy(text)
}

// hiding describes how a rival takes clients from the account, or returns "". A rival that the catalog declares is meant to take some,
// and one of the system cannot be removed. So these count only if they take all, and differ from the account.
func (s server) hiding(own, rival login, socketOnly bool) string {
	if !rival.precedes(own) || s.neverMatches(rival.host) != "" {
		return ""
	}
	clients := []client{socketClient}
	if !socketOnly {
		clients = slices.Concat(clients, s.examples("127.0.0.1"), s.examples("::1"), s.examples(rival.host), s.examples(own.host))
	}
	clients = slices.DeleteFunc(clients, func(c client) bool { return !c.matches(own.host) })
	at := slices.IndexFunc(clients, func(c client) bool { return c.matches(rival.host) })
	if at < 0 {
		return ""
	}
	text := "the account " + rival.String() + " hides it for logins from " + clients[at].String()
	if rival.standing == "other" && rival.name == "" {
		return text + "; remove that anonymous account with DROP USER"
	}
	if rival.standing == "other" {
		return text + "; declare that account too, or declare it absent"
	}
	keepsSome := slices.ContainsFunc(clients, func(c client) bool { return !c.matches(rival.host) })
	isTwin := rival.credential == own.credential && slices.Equal(rival.grantsIn(s.accounts), own.grantsIn(s.accounts))
	mayBecomeTwin := own.standing == "" && rival.standing == "declared"
	if keepsSome || isTwin || mayBecomeTwin {
		return ""
	}
	return text + " and has another login or other privileges; declare both alike, or choose another host"
}
