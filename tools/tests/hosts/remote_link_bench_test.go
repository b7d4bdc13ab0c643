package hosts

import (
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

const (
	linkRoundTrip      = 50 * time.Millisecond
	linkBytesPerSecond = 20e6 / 8
)

// lane is one direction of a slow link, which all connections share.
type lane struct {
	mu   sync.Mutex
	free time.Time
	sent int
}

// departure reserves the lane for some bytes, and returns when the last of them leaves.
func (l *lane) departure(size int) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := time.Now(); l.free.Before(now) {
		l.free = now
	}
	l.free = l.free.Add(time.Duration(float64(size) / linkBytesPerSecond * float64(time.Second)))
	l.sent += size
	return l.free
}

func (l *lane) total() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.sent
}

// carry copies one direction of a connection, and then closes it.
func (l *lane) carry(to, from net.Conn) {
	type packet struct {
		data    []byte
		arrival time.Time
	}
	underWay := make(chan packet, 64)
	go func() {
		defer close(underWay)
		for {
			data := make([]byte, 16<<10)
			n, err := from.Read(data)
			if err != nil {
				return
			}
			underWay <- packet{data: data[:n], arrival: l.departure(n).Add(linkRoundTrip / 2)}
		}
	}()
	for p := range underWay {
		time.Sleep(time.Until(p.arrival))
		to.Write(p.data) // after an error, the other direction ends the connection
	}
	to.Close()
}

// slowLink connects a controller with the sshd of its hosts.
type slowLink struct{ up, down lane }

func (s *slowLink) relay(listener net.Listener, host *managed) {
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			time.Sleep(linkRoundTrip) // TCP's handshake
			server, err := host.Dial("127.0.0.1:22")
			if err != nil {
				client.Close()
				return
			}
			go s.down.carry(client, server)
			s.up.carry(server, client)
		}()
	}
}

// bootBehindSlowLink starts a controller, and the hosts h0, h1 and so on with some packages.
func bootBehindSlowLink(b *testing.B, hostCount int, packages ...string) (*managed, []*managed, *slowLink) {
	recipe := realhost.WithArchive()
	recipe.Installed = packages
	controller := bootSSH(b, "c", recipe, nil)
	link := &slowLink{}
	var hosts []*managed
	config := "User nopw\nHostName 127.0.0.1\n"
	for i := range hostCount {
		name, port := fmt.Sprint("h", i), 2200+i
		host := bootSSH(b, name, recipe, nil)
		host.Write("/etc/ssh/keys", controller.Shell("cat /etc/ssh/keys")+"\n")
		host.Shell("umount /var/cache/gyrum; systemd-run -q --wait loginctl enable-linger nopw\n" +
			"sed -i /^Kex/d /etc/ssh/sshd_config.d/test.conf; systemctl restart ssh")
		go link.relay(controller.Listen(fmt.Sprint("127.0.0.1:", port)), host)
		config += fmt.Sprintf("Host %s\nPort %d\n", name, port)
		controller.put("hosts/"+name+".yaml", "name: "+name+"\nroles: [t]\n")
		hosts = append(hosts, host)
	}
	controller.Write("/home/op/.ssh/config", config)
	return controller, hosts, link
}

// BenchmarkOverSSHOnASlowLink prints how long a role with 20 files takes when all connections share one slow link.
func BenchmarkOverSSHOnASlowLink(b *testing.B) {
	const hostCount, rounds = 10, 5
	controller, hosts, link := bootBehindSlowLink(b, hostCount)
	version := 0
	changeOneFile := func() {
		version++
		resources := fileWith("/srv/f0", fmt.Sprint("version ", version))
		for i := 1; i < 20; i++ {
			resources += fileWith(fmt.Sprint("/srv/f", i), "text")
		}
		controller.resources(resources)
	}
	changeOneFile()
	controller.operator(0, "gyrum ssh apply 'host:h*' --auto-confirm")

	fmt.Println("| hosts | task | time | against the login | sent |\n|---:|---|---:|---:|---:|")
	for _, count := range []int{1, hostCount} {
		filter := "'host:h*'"
		if count == 1 {
			filter = "h0"
		}
		var logins []string
		for i := range count {
			logins = append(logins, fmt.Sprintf("ssh h%d sudo true &", i))
		}
		var login time.Duration
		for _, task := range []struct {
			name, command string
			rounds        int
			prepare       func()
		}{
			{"`ssh HOST sudo true`", strings.Join(logins, " ") + " wait", rounds, func() {}},
			{"first contact", "gyrum ssh check " + filter, max(1, rounds/count), func() { controller.operator(0, "gyrum ssh remove "+filter+"; rm -rf ~/.cache/gyrum") }},
			{"check", "gyrum ssh check " + filter, rounds, func() {}},
			{"apply of one file", "gyrum ssh apply --auto-confirm --waves 100% " + filter, rounds, changeOneFile},
		} {
			var times []time.Duration
			var sent int
			for range task.rounds {
				task.prepare()
				before := link.up.total()
				times = append(times, controller.timeOf(task.command))
				sent = link.up.total() - before
			}
			slices.Sort(times)
			median := times[len(times)/2]
			if login == 0 {
				login = median
			}
			fmt.Printf("| %d | %s | %.2f s | %.1f × | %.2f MB |\n", count, task.name, median.Seconds(), float64(median)/float64(login), float64(sent)/1e6)
		}
		controller.operator(0, "gyrum ssh apply 'host:h*' --auto-confirm")
	}
	for _, host := range hosts {
		host.prints("cat /srv/f0", fmt.Sprint("version ", version))
	}
}

var (
	earlierRelease = flag.String("release", "", "an earlier gyrum, for BenchmarkAReloadOfNginx")
	reloadRounds   = flag.Int("rounds", 15, "the rounds of BenchmarkAReloadOfNginx")
)

// BenchmarkAReloadOfNginx compares an apply over the slow link with that of an earlier release.
// Each program has hosts of its own, so that neither meets the other's upload, cache or journal.
func BenchmarkAReloadOfNginx(b *testing.B) {
	if *earlierRelease == "" {
		b.Skip("name an earlier gyrum with -release")
	}
	earlier := bootNginxFleet(b, *earlierRelease)
	present := bootNginxFleet(b, filepath.Join(program, "gyrum"))
	fleets := []*nginxFleet{earlier, present}

	fmt.Println("| hosts | earlier release | this build | ratio | its range |\n|---:|---:|---:|---:|---:|")
	for _, count := range []int{1, 3} {
		for _, fleet := range fleets {
			fleet.reload(count) // it uploads the program and fills the caches
		}

		seconds := map[*nginxFleet][]float64{}
		var ratios []float64
		for round := range *reloadRounds {
			slices.Reverse(fleets)
			for _, fleet := range fleets {
				before := fleet.link.up.total()
				seconds[fleet] = append(seconds[fleet], fleet.reload(count).Seconds())
				if sent := fleet.link.up.total() - before; sent > 200e3 {
					b.Fatalf("a warm apply has sent %d bytes", sent)
				}
			}
			ratios = append(ratios, seconds[present][round]/seconds[earlier][round])
		}
		fmt.Printf("| %d | %.2f s | %.2f s | %.2f | %.2f to %.2f |\n", count, medianOf(seconds[earlier]),
			medianOf(seconds[present]), medianOf(ratios), slices.Min(ratios), slices.Max(ratios))
	}
}

func medianOf(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

// nginxFleet is a controller with three web servers.
type nginxFleet struct {
	controller *managed
	hosts      []*managed
	link       *slowLink
	version    int
}

func bootNginxFleet(b *testing.B, gyrum string) *nginxFleet {
	binary, err := os.ReadFile(gyrum)
	if err != nil {
		b.Fatal(err)
	}

	fleet := &nginxFleet{}
	fleet.controller, fleet.hosts, fleet.link = bootBehindSlowLink(b, 3, "nginx", "curl")
	fleet.controller.Write("/srv/gyrum", string(binary))
	fleet.controller.Shell("chmod 755 /srv/gyrum")
	return fleet
}

// nginxSite returns a site on port 8080 with one answer, and the unit that serves it. The unit has
// a probe, as in the library's role and in an adopted one.
func nginxSite(answer string) string {
	return fmt.Sprintf(`
	- {type: file, path: /etc/nginx/conf.d/a.conf, content: "server { listen 8080; return 200 %s; }"}
	- type: systemd_unit
	  name: nginx.service
	  state: started
	  reload_on: ["file:/etc/nginx/**"]
	  health: {http: "http://127.0.0.1:8080/"}`, answer)
}

// reload changes the site of the first hosts, and returns how long the apply has taken.
func (f *nginxFleet) reload(count int) time.Duration {
	f.version++
	f.controller.resources(nginxSite(fmt.Sprint("v", f.version)))
	filter := "'host:h*'"
	if count == 1 {
		filter = "h0"
	}

	took := f.controller.timeOf("/srv/gyrum ssh apply --auto-confirm " + filter)

	for _, host := range f.hosts[:count] {
		host.prints("curl -s 127.0.0.1:8080", fmt.Sprint("v", f.version))
	}
	return took
}

// timeOf returns how long a command of the operator takes, without the time to enter the host.
func (m *managed) timeOf(command string) time.Duration {
	out := m.operator(0, `set -e; began=$(date +%s%N); { `+command+`; } >/dev/null 2>&1; echo $(($(date +%s%N) - began))ns`)
	took, err := time.ParseDuration(strings.TrimSpace(out))
	if err != nil {
		m.t.Fatal(err)
	}
	return took
}
