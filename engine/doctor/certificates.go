package doctor

import (
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/format/certfile"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/ports"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/tool"
)

// expiresSoon is how long before its end a certificate is reported at most.
const expiresSoon = 21 * 24 * time.Hour

// certificates finds certificates that have expired or will soon, among the managed files and those
// of Let's Encrypt.
func certificates(_ context.Context, m Machine) []Finding {
	issued, _ := filepath.Glob("/etc/letsencrypt/live/*/cert.pem")
	var found []Finding
	for _, path := range slices.Concat(m.Files, issued) {
		if !certfile.HasUsualName(path) {
			continue
		}
		certificate := certfile.First(readCertificates(path))
		ends := endOf(certificate, m.Now)
		if ends == "" {
			continue
		}
		found = append(found, Finding{Kind: verdict.Certificate, Subject: path, Aspect: ends,
			What: fmt.Sprintf("the certificate %s %s %s", path, ends, certificate.NotAfter.Format(time.DateOnly)),
			Next: "openssl x509 -noout -subject -enddate -in " + tool.ShellQuote(path)})
	}
	return found
}

// readCertificates returns nil for a file that cannot be read.
func readCertificates(path string) []byte {
	tree := files.Own(fsys.System("/"))
	_, real, err := tree.Follow(path) // Let's Encrypt has links
	if err != nil {
		return nil
	}

	raw, _ := tree.Read(real, certfile.MaxSize)
	return raw
}

// endOf returns the words before the last day of a certificate, or "" if that day is far or the
// certificate is nil.
func endOf(certificate *x509.Certificate, now time.Time) string {
	switch {
	case certificate == nil || certificate.NotAfter.Sub(now) > noticePeriod(certificate):
		return ""
	case certificate.NotAfter.Before(now):
		return "expired on"
	}
	return verdict.ExpiresSoon
}

// noticePeriod returns how long before its end a certificate is reported. ACME clients renew it when a
// third of its lifetime is left.
func noticePeriod(certificate *x509.Certificate) time.Duration {
	lifetime := certificate.NotAfter.Sub(certificate.NotBefore)
	return min(expiresSoon, max(0, lifetime/4))
}

// presentedCertificates finds services that present an expiring certificate although it was renewed,
// or an expired one that is not among the findings so far.
func presentedCertificates(ctx context.Context, m Machine, known []Finding) (found []Finding) {
	var reported []*x509.Certificate
	for _, f := range known {
		if f.Kind == verdict.Certificate {
			reported = append(reported, certfile.First(readCertificates(f.Subject)))
		}
	}

	disk := services.Disk("/")
	for _, service := range services.Installed(disk) {
		if service.Unit == "" || len(service.Loads) == 0 {
			continue
		}
		configuration := service.Configuration(disk)
		addresses := tlsAddresses(ctx, service.Unit, slices.Concat(service.TLSPorts, configuration.TLSPorts))
		if len(addresses) == 0 {
			continue
		}

		s := &tlsService{Service: service, addresses: addresses, onDisk: certificatesOf(disk, configuration),
			now: m.Now, reported: reported}
		found = append(found, s.examine(ctx)...)
	}
	return found
}

// certificatesOf returns the certificates that a service loads, by file. A link stands for its
// target, because it keeps its name after a renewal.
func certificatesOf(disk services.Files, configuration services.Configuration) map[string]*x509.Certificate {
	found := map[string]*x509.Certificate{}
	for _, pattern := range configuration.Loaded {
		for _, file := range disk.Glob(pattern) {
			certificate := certfile.OfServer(disk.Read(file))
			if certificate != nil {
				found[file] = certificate
			}
		}
	}

	for file := range found {
		target := disk.Resolve(file)
		if target != file {
			delete(found, target)
		}
	}
	return found
}

// tlsAddresses returns where the processes of a unit listen on some ports.
func tlsAddresses(ctx context.Context, unit string, tlsPorts []uint16) (addresses []netip.AddrPort) {
	if len(tlsPorts) == 0 {
		return nil
	}

	own := map[string]bool{}
	ports.EachControlGroup(ctx, []string{unit}, func(_, dir string) {
		sockets, _ := ports.SocketsOf(dir)
		maps.Copy(own, sockets)
	})

	for _, s := range ports.TCP() {
		// A connection to the unspecified address reaches the loopback address.
		isWanted := s.Listening && own[s.Inode] && slices.Contains(tlsPorts, s.Local.Port())
		if isWanted && !slices.Contains(addresses, s.Local) {
			addresses = append(addresses, s.Local)
		}
	}
	return addresses
}

// tlsService is a running service with its certificates, by file.
type tlsService struct {
	services.Service
	addresses []netip.AddrPort
	onDisk    map[string]*x509.Certificate
	now       time.Time
	// reported has the certificates about which there is a finding.
	reported []*x509.Certificate
}

// examine asks for the first name of each certificate.
func (s *tlsService) examine(ctx context.Context) (found []Finding) {
	latest := map[string]string{} // the file for each name
	for _, file := range slices.Sorted(maps.Keys(s.onDisk)) {
		name := slices.Concat(s.onDisk[file].DNSNames, []string{s.onDisk[file].Subject.CommonName})[0]
		name = strings.Replace(name, "*", "www", 1)
		if latest[name] == "" || !s.onDisk[file].NotAfter.Before(s.onDisk[latest[name]].NotAfter) {
			latest[name] = file
		}
	}

	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for _, name := range slices.Sorted(maps.Keys(latest)) {
		found = append(found, s.examineName(ctx, name, latest[name])...)
	}
	return found
}

// examineName returns the findings about what the service presents for the name of a file's certificate.
func (s *tlsService) examineName(ctx context.Context, name, file string) (found []Finding) {
	for _, address := range s.addresses {
		argv := []string{"openssl", "s_client", "-connect", address.String()}
		if name != "" {
			argv = append(argv, "-servername", name)
		}

		// A server may refuse a name, or a client without a certificate.
		printed, err := tool.Output(ctx, toolTime, argv...)
		presented := certfile.First([]byte(printed))
		isUnanswered := presented == nil && err != nil && tool.FailureOf(err) != tool.Exited
		if isUnanswered && !s.hasStartedSince(ctx, file) {
			return append(found, Finding{Kind: verdict.Certificate, Subject: file, Next: tool.ShellWords(argv),
				What: fmt.Sprintf("it is unknown whether %s has loaded the certificate %s: %v", s.Unit, file, err)})
		}

		ends := endOf(presented, s.now)
		if ends == "" || slices.ContainsFunc(s.reported, presented.Equal) {
			continue
		}
		f := Finding{Kind: verdict.Certificate, Subject: s.renewalOf(presented), Aspect: ends}
		presents := fmt.Sprintf("port %d of %s still presents a certificate that %s %s", address.Port(), s.Unit, ends,
			presented.NotAfter.Format(time.DateOnly))
		switch {
		case f.Subject != "":
			f.What = f.Subject + " was renewed, but " + presents
			f.Next = fmt.Sprintf("systemctl %s %s", s.Load, tool.ShellQuote(s.Unit))
		case ends == verdict.ExpiresSoon: // it may be a short-lived one
			continue
		default:
			f.Subject = presented.Subject.String()
			f.What = presents + ", for " + f.Subject
			f.Next = tool.ShellWords(argv)
		}

		s.reported = append(s.reported, presented)
		found = append(found, f)
	}
	return found
}

// renewalOf returns the file with the latest certificate for the same subject or name. It returns ""
// if none is later than the presented one, or if the configuration still leads to that.
func (s *tlsService) renewalOf(presented *x509.Certificate) (renewal string) {
	latest := presented.NotAfter
	for _, file := range slices.Sorted(maps.Keys(s.onDisk)) {
		other := s.onDisk[file]
		sharesName := slices.ContainsFunc(other.DNSNames, func(name string) bool {
			return slices.Contains(presented.DNSNames, name)
		})
		name := presented.Subject.CommonName
		isForSame := sharesName || (name != "" && name == other.Subject.CommonName)
		switch {
		case other.Equal(presented):
			return ""
		case isForSame && other.NotAfter.After(latest):
			renewal = file
			latest = other.NotAfter
		}
	}
	return renewal
}

// hasStartedSince reports whether the service is known to be younger than a file.
func (s *tlsService) hasStartedSince(ctx context.Context, file string) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), toolTime)
	defer cancel()
	bus := &sdbus.Client{}
	defer bus.Close()

	unit, err := bus.Properties(ctx, s.Unit)
	if err != nil {
		return false
	}
	info, err := os.Stat(file)
	return err == nil && info.ModTime().UnixNano() < unit.ActiveEnter
}
