--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: bells; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.bells (
    cluster text NOT NULL COLLATE pg_catalog."C",
    rung bigint NOT NULL
);


--
-- Name: budgets; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.budgets (
    budget text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: cases; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.cases (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id bigint NOT NULL,
    node text NOT NULL COLLATE pg_catalog."C",
    phase text NOT NULL COLLATE pg_catalog."C",
    revision bigint NOT NULL,
    drained_at text COLLATE pg_catalog."C",
    closed_at text COLLATE pg_catalog."C",
    doc text NOT NULL,
    seal bytea
);


--
-- Name: comments; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.comments (
    cluster text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    number bigint NOT NULL,
    place bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    kind text NOT NULL COLLATE pg_catalog."C",
    text text NOT NULL,
    CONSTRAINT comments_kind_check CHECK ((kind = ANY (ARRAY['comment'::text, 'reopen'::text, 'close'::text])))
);


--
-- Name: deliveries; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.deliveries (
    cluster text NOT NULL COLLATE pg_catalog."C",
    notice text NOT NULL COLLATE pg_catalog."C",
    channel text NOT NULL COLLATE pg_catalog."C",
    tries bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    outcome text NOT NULL,
    done boolean NOT NULL
);


--
-- Name: episodes; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.episodes (
    cluster text NOT NULL COLLATE pg_catalog."C",
    fingerprint text NOT NULL COLLATE pg_catalog."C",
    starts_at text NOT NULL COLLATE pg_catalog."C",
    ends_at text COLLATE pg_catalog."C",
    received_at text NOT NULL COLLATE pg_catalog."C",
    labels text NOT NULL,
    seal bytea
);


--
-- Name: journal; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.journal (
    cluster text NOT NULL COLLATE pg_catalog."C",
    seq bigint NOT NULL,
    case_id bigint,
    at text NOT NULL COLLATE pg_catalog."C",
    doc text NOT NULL,
    hash bytea NOT NULL
);


--
-- Name: leases; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leases (
    cluster text NOT NULL COLLATE pg_catalog."C",
    holder text NOT NULL COLLATE pg_catalog."C",
    term bigint NOT NULL,
    until timestamp with time zone NOT NULL,
    CONSTRAINT leases_cluster_check CHECK ((cluster <> ''::text))
);


--
-- Name: measured; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.measured (
    cluster text NOT NULL COLLATE pg_catalog."C",
    task text NOT NULL COLLATE pg_catalog."C",
    ended text NOT NULL COLLATE pg_catalog."C",
    doc text NOT NULL
);


--
-- Name: meta; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.meta (
    cluster text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    value text NOT NULL
);


--
-- Name: notices; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.notices (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    seq bigint NOT NULL,
    case_id bigint,
    at text NOT NULL COLLATE pg_catalog."C",
    doc text NOT NULL
);


--
-- Name: places; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.places (
    budget text NOT NULL COLLATE pg_catalog."C",
    cluster text NOT NULL COLLATE pg_catalog."C",
    node text NOT NULL COLLATE pg_catalog."C",
    case_id bigint,
    since text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: poison; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.poison (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    why text NOT NULL,
    size bigint NOT NULL,
    body bytea NOT NULL
);


--
-- Name: records; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.records (
    cluster text NOT NULL COLLATE pg_catalog."C",
    kind text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    case_id bigint,
    pending bigint NOT NULL,
    doc text NOT NULL,
    seal bytea NOT NULL
);


--
-- Name: requests; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.requests (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    at text NOT NULL COLLATE pg_catalog."C",
    doc text NOT NULL,
    reply text,
    replied_at text COLLATE pg_catalog."C",
    seal bytea
);


--
-- Name: schema; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.schema (
    one bigint NOT NULL,
    version bigint NOT NULL,
    oldest_reader bigint NOT NULL
);


--
-- Name: steps; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.steps (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    case_id bigint NOT NULL,
    tries bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    outcome text NOT NULL,
    seal bytea
);


--
-- Name: work_orders; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.work_orders (
    cluster text NOT NULL COLLATE pg_catalog."C",
    number bigint NOT NULL,
    key text NOT NULL COLLATE pg_catalog."C",
    case_id bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    status text NOT NULL COLLATE pg_catalog."C",
    closed_at text COLLATE pg_catalog."C",
    doc text NOT NULL,
    CONSTRAINT work_orders_status_check CHECK ((status = ANY (ARRAY['open'::text, 'done'::text, 'cancelled'::text])))
);


--
-- Data for Name: bells; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.bells (cluster, rung) FROM stdin;
\.


--
-- Data for Name: budgets; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.budgets (budget) FROM stdin;
\.


--
-- Data for Name: cases; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.cases (cluster, id, node, phase, revision, drained_at, closed_at, doc, seal) FROM stdin;
lab	2	pve4	closed	14	2026-12-27T04:54:08.144000000Z	2026-12-27T04:54:55.424000000Z	{"id":2,"node":"pve4","policy":"manual","origin":{"origin":"person","by":"schedule weekly","reason":"rolling update weekly-2026-12-27, upgrade","yes":false},"opened_at":"2026-12-27T04:54:04.81Z","faults":[],"phase":{"phase":"closed","at":"2026-12-27T04:54:55.424Z","ending":{"ending":"returned"},"paid":{"owed":{"maintenance":null,"noout":null,"guests":{"401":{"name":"build","kind":"qemu","home":"pve4","was":"running","ha":false,"native":false,"at":{"is":"home"}}},"work_order":null,"locate":[],"silence":null}}},"in_place":null,"owed":{"maintenance":null,"noout":null,"guests":{"401":{"name":"build","kind":"qemu","home":"pve4","was":"running","ha":false,"native":false,"at":{"is":"home"}}},"work_order":null,"locate":[],"silence":null},"wait":null,"overran":false,"late":false,"heal":false,"took":{"since":"2026-12-27T04:54:08.144Z","until":"2026-12-27T04:54:11.334Z","planned":{"secs":71,"stream":117440512,"basis":{"from":"default"}},"total_secs":15},"parts":{"baseline":{"proxmox":{"at":"2026-12-27T04:54:05.846Z","inventory":{"parts":[[{"kind":"disk","slot":"S-pve4-sda"},{"model":"SSD 960","serial":"S-pve4-sda","good":true,"text":"PASSED","size":1030792151040,"osds":[],"path":"/dev/sda"}],[{"kind":"disk","slot":"S-pve4-sdb"},{"model":"SSD 960","serial":"S-pve4-sdb","good":true,"text":"PASSED","size":1030792151040,"osds":[],"path":"/dev/sdb"}],[{"kind":"memory","slot":"total"},{"model":"","serial":null,"good":null,"text":"65536 MiB","size":68719476736,"osds":[],"path":null}],[{"kind":"cpu","slot":"total"},{"model":"AMD EPYC","serial":null,"good":null,"text":"16 cores","size":16,"osds":[],"path":null}]]}},"bmc":{"at":"2026-12-27T04:54:05.853Z","inventory":{"parts":[[{"kind":"disk","slot":"Disk 1"},{"model":"","serial":"S-pve4-sda","good":true,"text":"OK","size":null,"osds":[],"path":null}],[{"kind":"memory","slot":"DIMM A1"},{"model":"","serial":"M-pve4","good":true,"text":"OK","size":68719476736,"osds":[],"path":null}],[{"kind":"power-supply","slot":"PS1"},{"model":"","serial":"P1-pve4","good":true,"text":"OK","size":null,"osds":[],"path":null}],[{"kind":"power-supply","slot":"PS2"},{"model":"","serial":"P2-pve4","good":true,"text":"OK","size":null,"osds":[],"path":null}],[{"kind":"fan","slot":"Fan1"},{"model":"","serial":null,"good":true,"text":"OK, 5400 RPM","size":null,"osds":[],"path":null}],[{"kind":"fan","slot":"Fan2"},{"model":"","serial":null,"good":true,"text":"OK, 5400 RPM","size":null,"osds":[],"path":null}],[{"kind":"fan","slot":"Fan3"},{"model":"","serial":null,"good":true,"text":"OK, 5400 RPM","size":null,"osds":[],"path":null}],[{"kind":"sensor","slot":"Inlet Temp"},{"model":"","serial":null,"good":true,"text":"OK, 22","size":null,"osds":[],"path":null}],[{"kind":"board","slot":"1"},{"model":"","serial":null,"good":null,"text":"health not told","size":null,"osds":[],"path":null}]],"system_serials":["5N81-4D4W"]}}},"accepted":[],"given_up":{},"replaced":[],"osds":[],"storages":["pbs","shared","tank"],"osds_given_up":null,"told":true},"schedule":{"date":null,"known_faults":[],"approved":null,"waived_at":null,"waived_guests":[],"emergency":false,"begun_at":"2026-12-27T04:54:08.144Z","harm_begun":{}},"work":{"round":"weekly-2026-12-27","work":"upgrade","script":null,"reboot":"if-needed","soak":"10s","back_within":"30m","attempt":1,"stage":{"stage":"over"},"since":"2026-12-27T04:54:39.209Z","old_kernel":"7.0.9-1-pve","bridges":["vmbr0"],"newer":[],"silent_since":null,"reported":false,"result":{"job_done":true,"rebooted_at":"2026-12-27T04:54:29.522Z","hypervisor":{"pve-qemu-kvm":"10.0.13-1","qemu-server":"9.2.1"},"installed":{"openssl":"3.5.4-1","proxmox-kernel-7.0.14-2-pve-signed":"7.0.14-2"},"kernel":"7.0.14-2-pve","back_after":"9s","failure":null,"lines":[]}},"revision":14}	\\x27fb8f34d8f090a501a9ab9c79cb87b7c815269e6d949fb5b07bc9679bfec3b2
lab	3	pve3	handed-over	7	2026-12-27T04:55:09.227000000Z	\N	{"id":3,"node":"pve3","policy":"manual","origin":{"origin":"person","by":"schedule weekly","reason":"rolling update weekly-2026-12-27, upgrade","yes":false},"opened_at":"2026-12-27T04:55:05.729Z","faults":[],"phase":{"phase":"handed-over","since":"2026-12-27T04:55:28.466Z","handover":{"came":"drained","proof":{"first":{"at":"2026-12-27T04:55:15.068Z","members":["pve1","pve2"]},"second":{"at":"2026-12-27T04:55:28.466Z","members":["pve1","pve2"]}}},"claim":null,"cancelled":null},"in_place":null,"owed":{"maintenance":null,"noout":null,"guests":{"301":{"name":"dns","kind":"qemu","home":"pve3","was":"running","ha":false,"native":false,"at":{"is":"away","node":"pve4"}}},"work_order":null,"locate":[],"silence":null},"wait":{"wait":"working","node":"pve3","doing":"installs 2 packages"},"overran":false,"late":false,"heal":false,"took":{"since":"2026-12-27T04:55:09.227Z","until":"2026-12-27T04:55:15.068Z","planned":{"secs":71,"stream":117440512,"basis":{"from":"default"}},"total_secs":19},"parts":{"baseline":{"proxmox":{"at":"2026-12-27T04:55:06.778Z","inventory":{"parts":[[{"kind":"disk","slot":"S-pve3-sda"},{"model":"SSD 960","serial":"S-pve3-sda","good":true,"text":"PASSED","size":1030792151040,"osds":[],"path":"/dev/sda"}],[{"kind":"disk","slot":"S-pve3-sdb"},{"model":"SSD 960","serial":"S-pve3-sdb","good":true,"text":"PASSED","size":1030792151040,"osds":[],"path":"/dev/sdb"}],[{"kind":"memory","slot":"total"},{"model":"","serial":null,"good":null,"text":"65536 MiB","size":68719476736,"osds":[],"path":null}],[{"kind":"cpu","slot":"total"},{"model":"AMD EPYC","serial":null,"good":null,"text":"16 cores","size":16,"osds":[],"path":null}]]}},"bmc":{"at":"2026-12-27T04:55:06.782Z","inventory":{"parts":[[{"kind":"disk","slot":"Disk 1"},{"model":"","serial":"S-pve3-sda","good":true,"text":"OK","size":null,"osds":[],"path":null}],[{"kind":"memory","slot":"DIMM A1"},{"model":"","serial":"M-pve3","good":true,"text":"OK","size":68719476736,"osds":[],"path":null}],[{"kind":"power-supply","slot":"PS1"},{"model":"","serial":"P1-pve3","good":true,"text":"OK","size":null,"osds":[],"path":null}],[{"kind":"power-supply","slot":"PS2"},{"model":"","serial":"P2-pve3","good":true,"text":"OK","size":null,"osds":[],"path":null}],[{"kind":"fan","slot":"Fan1"},{"model":"","serial":null,"good":true,"text":"OK, 5400 RPM","size":null,"osds":[],"path":null}],[{"kind":"fan","slot":"Fan2"},{"model":"","serial":null,"good":true,"text":"OK, 5400 RPM","size":null,"osds":[],"path":null}],[{"kind":"fan","slot":"Fan3"},{"model":"","serial":null,"good":true,"text":"OK, 5400 RPM","size":null,"osds":[],"path":null}],[{"kind":"sensor","slot":"Inlet Temp"},{"model":"","serial":null,"good":true,"text":"OK, 22","size":null,"osds":[],"path":null}],[{"kind":"board","slot":"1"},{"model":"","serial":null,"good":null,"text":"health not told","size":null,"osds":[],"path":null}]],"system_serials":["5N81-4D3W"]}}},"accepted":[],"given_up":{},"replaced":[],"osds":[],"storages":["pbs","shared","tank"],"osds_given_up":null,"told":true},"schedule":{"date":null,"known_faults":[],"approved":null,"waived_at":null,"waived_guests":[],"emergency":false,"begun_at":"2026-12-27T04:55:09.227Z","harm_begun":{}},"work":{"round":"weekly-2026-12-27","work":"upgrade","script":null,"reboot":"if-needed","soak":"10s","back_within":"30m","attempt":1,"stage":{"stage":"running","job":{"job":"upgrade","hash":"03a04ed667ede5ad2f5ab813f534af56a3549369087b208424f7cc5fb9ee7681"},"installs":{"openssl":"3.5.4-1","proxmox-kernel-7.0.14-2-pve-signed":"7.0.14-2"}},"since":"2026-12-27T04:55:29.665Z","old_kernel":"7.0.9-1-pve","bridges":["vmbr0"],"newer":[],"silent_since":null,"reported":false,"result":{"job_done":false,"rebooted_at":null,"hypervisor":{"pve-qemu-kvm":"10.0.13-1","qemu-server":"9.2.1"},"installed":{},"kernel":"7.0.9-1-pve","back_after":null,"failure":null,"lines":[]}},"revision":7}	\\xd2e742b1381b69a66ae895c8381075f4458183a006e8e9f46ec112328021c8f3
lab	4	pve1	confirming	5	\N	\N	{"id":4,"node":"pve1","policy":"fan","origin":{"origin":"alarm","fault":{"node":"pve1","class":"fan","component":"Fan2"}},"opened_at":"2026-12-27T04:55:33.613Z","faults":[{"node":"pve1","class":"disk","component":"S-pve1-sdb"},{"node":"pve1","class":"fan","component":"Fan2"},{"node":"pve1","class":"fan","component":"Fan3"}],"phase":{"phase":"confirming","since":"2026-12-27T04:55:33.613Z"},"in_place":null,"owed":{"maintenance":null,"noout":null,"guests":{},"work_order":null,"locate":[],"silence":null},"wait":{"wait":"unconfirmed","episodes":2,"needed":3,"steady_for":"10m"},"overran":false,"late":false,"heal":false,"took":null,"parts":{"baseline":{"proxmox":{"at":"2026-12-27T04:55:36.134Z","inventory":{"parts":[[{"kind":"disk","slot":"S-pve1-sda"},{"model":"SSD 960","serial":"S-pve1-sda","good":true,"text":"PASSED","size":1030792151040,"osds":[],"path":"/dev/sda"}],[{"kind":"disk","slot":"S-pve1-sdb"},{"model":"SSD 960","serial":"S-pve1-sdb","good":true,"text":"PASSED","size":1030792151040,"osds":[],"path":"/dev/sdb"}],[{"kind":"memory","slot":"total"},{"model":"","serial":null,"good":null,"text":"65536 MiB","size":68719476736,"osds":[],"path":null}],[{"kind":"cpu","slot":"total"},{"model":"AMD EPYC","serial":null,"good":null,"text":"16 cores","size":16,"osds":[],"path":null}]]}},"bmc":{"at":"2026-12-27T04:55:36.137Z","inventory":{"parts":[[{"kind":"disk","slot":"Disk 1"},{"model":"","serial":"S-pve1-sda","good":true,"text":"OK","size":null,"osds":[],"path":null}],[{"kind":"memory","slot":"DIMM A1"},{"model":"","serial":"M-pve1","good":true,"text":"OK","size":68719476736,"osds":[],"path":null}],[{"kind":"power-supply","slot":"PS1"},{"model":"","serial":"P1-pve1","good":true,"text":"OK","size":null,"osds":[],"path":null}],[{"kind":"power-supply","slot":"PS2"},{"model":"","serial":"P2-pve1","good":true,"text":"OK","size":null,"osds":[],"path":null}],[{"kind":"fan","slot":"Fan1"},{"model":"","serial":null,"good":true,"text":"OK, 5400 RPM","size":null,"osds":[],"path":null}],[{"kind":"fan","slot":"Fan2"},{"model":"","serial":null,"good":true,"text":"OK, 5400 RPM","size":null,"osds":[],"path":null}],[{"kind":"fan","slot":"Fan3"},{"model":"","serial":null,"good":true,"text":"OK, 5400 RPM","size":null,"osds":[],"path":null}],[{"kind":"sensor","slot":"Inlet Temp"},{"model":"","serial":null,"good":true,"text":"OK, 22","size":null,"osds":[],"path":null}],[{"kind":"board","slot":"1"},{"model":"","serial":null,"good":null,"text":"health not told","size":null,"osds":[],"path":null}]],"system_serials":["5N81-4D1W"]}}},"accepted":[],"given_up":{},"replaced":[],"osds":[],"osds_given_up":null,"told":false},"revision":5}	\\x3b627ee967629612d634ae10445b38362ed8b0ab09b4b5687b18eef0e7f03e95
\.


--
-- Data for Name: comments; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.comments (cluster, key, number, place, at, kind, text) FROM stdin;
\.


--
-- Data for Name: deliveries; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.deliveries (cluster, notice, channel, tries, at, outcome, done) FROM stdin;
lab	red-cards/2026-12-27T04:53:27.273Z	oncall	1	2026-12-27T04:53:28.211000000Z	{"outcome":"done","ticket":null}	t
lab	round/weekly-2026-12-27-20261227-045327/a0d674e4	oncall	1	2026-12-27T04:53:36.532000000Z	{"outcome":"done","ticket":null}	t
\.


--
-- Data for Name: episodes; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.episodes (cluster, fingerprint, starts_at, ends_at, received_at, labels, seal) FROM stdin;
lab	c9ef8ebc4f9caba4	2026-12-27T04:55:31.867000000Z	2026-12-27T04:55:32.867000000Z	2026-12-27T04:55:32.867000000Z	{"alarm_class":"fan","alertname":"FanUnhealthy","component":"Fan2","node":"pve1","pitlane_origin":"monitor","severity":"critical"}	\\x20add8be03564548c5315a48f10b1cc50706265e693ef148f006e2a30b094525
lab	da9b0475a17d615a	2026-12-27T04:55:42.294000000Z	\N	2026-12-27T04:55:42.294000000Z	{"alarm_class":"psu","alertname":"zabbix:psu","component":"PS2","instance":"pve1","node":"pve1","pitlane_origin":"webhook","severity":"info","source":"zabbix"}	\\x69ba45da97b180ac6ed7f03652380bcacaa67bb4745980fa17b6d3e890c97414
lab	56ec71ad96c238fc	2026-12-27T04:55:42.432000000Z	2026-12-27T04:55:42.454000000Z	2026-12-27T04:55:42.432000000Z	{"alarm_class":"temperature","alertname":"icinga:temperature","instance":"pve3","node":"pve3","pitlane_origin":"webhook","severity":"info","source":"icinga"}	\\x5274955d693052d339db222b13b8a42aca7d871c8436d68fd27756ad543b50d0
lab	a3fedae2f88aa285	2026-12-27T04:55:42.518000000Z	\N	2026-12-27T04:55:42.518000000Z	{"alarm_class":"fan","alertname":"checkmk:fan","instance":"sw1","node":"sw1","pitlane_origin":"webhook","severity":"warning","source":"checkmk"}	\\xa29b43c0e49acea230c72842a22715ff7bdb15ec98e4d382f770d8a5b60eefcd
lab	c9ef8ebc4f9caba4	2026-12-27T04:55:41.523000000Z	2026-12-27T04:55:42.523000000Z	2026-12-27T04:55:42.523000000Z	{"alarm_class":"fan","alertname":"FanUnhealthy","component":"Fan2","node":"pve1","pitlane_origin":"monitor","severity":"critical"}	\\x0ca5ed4aead20e95ee42e8b9b8c489dd2ad7420c2b01d18571bb259b13bc2794
lab	50f1aed5126d7929	2026-12-27T04:55:42.632000000Z	\N	2026-12-27T04:55:42.632000000Z	{"alarm_class":"fan","alertname":"FanUnhealthy","component":"Fan3","node":"pve1","pitlane_origin":"monitor","severity":"critical"}	\\xf90f699f59d1a75e3525e8e18df5775beb90204b2b614b71261fa03dc478b479
lab	149f07989a1d5096	2026-12-27T04:55:50.820000000Z	\N	2026-12-27T04:55:50.820000000Z	{"alarm_class":"disk","alertname":"DiskUnhealthy","component":"S-pve1-sdb","node":"pve1","pitlane_origin":"monitor","severity":"warning"}	\\xf4831c51492b0fcdff09a9dd99098d9a43026d45fb96fa2d180ef39443578791
\.


--
-- Data for Name: journal; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.journal (cluster, seq, case_id, at, doc, hash) FROM stdin;
lab	1	\N	2026-12-27T04:53:27.950000000Z	{"at":"2026-12-27T04:53:27.95Z","case":null,"what":{"noted":"update-schedule","schedule":"weekly","change":{"is":"saved","by":"operator","does":"upgrade every Sunday, in the window window; the standing approval covers packages and kernel, with downtime by restart"}}}	\\x1d0454614321b3abfa241a472eb5645f081b193304fcfdfe55f56c0e7519b903
lab	2	\N	2026-12-27T04:53:27.950000000Z	{"at":"2026-12-27T04:53:27.95Z","case":null,"what":{"noted":"round-started","round":"weekly-2026-12-27","by":"schedule weekly","work":"upgrade","nodes":3,"begins":"2026-12-27T04:54:00Z"}}	\\x35250969e171304b42fb0ab838d67f4927216f7d059b9f76c3649be476f9f832
lab	3	\N	2026-12-27T04:53:27.950000000Z	{"at":"2026-12-27T04:53:27.95Z","case":null,"what":{"noted":"round-waits","round":"weekly-2026-12-27","wait":{"wait":"round-waiting","round":"weekly-2026-12-27","reason":{"for":"package-lists"}}}}	\\x0376ff94f03c4ced1b2a178325467b0b3cdf8e1ad3676500a29adf75e5901c73
lab	4	\N	2026-12-27T04:53:27.273000000Z	{"at":"2026-12-27T04:53:27.273Z","case":null,"what":{"noted":"red-card","guests":[204],"finding":"cannot be recovered: no backup or replica is known that survives"}}	\\x7f1619838bafddeb5691051385792b29c16bb5425860f260222188514b4eb71a
lab	5	\N	2026-12-27T04:53:27.273000000Z	{"at":"2026-12-27T04:53:27.273Z","case":null,"what":{"noted":"red-card","guests":[204],"finding":"it has no backup"}}	\\x5551b7e98d066f5eadf2ad4017f94dc33e00a2ae355280b0ac9be570482a330c
lab	6	\N	2026-12-27T04:53:36.447000000Z	{"at":"2026-12-27T04:53:36.447Z","case":null,"what":{"noted":"round-noted","round":"weekly-2026-12-27","what":{"is":"approved-by-schedule","schedule":"weekly","hash":"d71f6a8c958544ae3f2ba0814fcff57714563fe5383cf01f5b509d3e0dd1fb97"}}}	\\x80459699770ba5dd943b56196046e4dce3ce4906be002ac1919872115ebe12a2
lab	7	\N	2026-12-27T04:53:36.447000000Z	{"at":"2026-12-27T04:53:36.447Z","case":null,"what":{"noted":"round-waits","round":"weekly-2026-12-27","wait":{"wait":"round-waiting","round":"weekly-2026-12-27","reason":{"for":"date","begins":"2026-12-27T04:54:00Z"}}}}	\\x76628a640ce30c3b4bedd583e08af2b0fc744fb00b3a3b2f502633e60e15f3f8
lab	8	2	2026-12-27T04:54:04.810000000Z	{"at":"2026-12-27T04:54:04.81Z","case":2,"what":{"noted":"person-opened","node":"pve4","by":"schedule weekly","reason":"rolling update weekly-2026-12-27, upgrade"}}	\\xa64c4119fe48e87901b74ac58aab80206af4746f291dfe988d6a460f8969d5eb
lab	9	2	2026-12-27T04:54:06.009000000Z	{"at":"2026-12-27T04:54:06.009Z","case":2,"what":{"noted":"planned","moves":1,"ha":0,"stays":0,"stops":0,"hash":"4def28ecaf127f2c5edbc4682a90db4d85c76df1d2654a3338f1a6e40026006f"}}	\\x333d17ee4873605c383f01a23951c69853fd6f6a6803a061a52871321fb798d0
lab	10	2	2026-12-27T04:54:06.009000000Z	{"at":"2026-12-27T04:54:06.009Z","case":2,"what":{"noted":"warned","wait":{"wait":"no-spare-quorum","votes_left":2,"votes_total":4}}}	\\x06766e93a6d81a9199ae3932449d382879e90080f8a6a7b5578fe18c1783fa75
lab	11	2	2026-12-27T04:54:08.144000000Z	{"at":"2026-12-27T04:54:08.144Z","case":2,"what":{"noted":"parts-listed","sources":[["proxmox",4],["bmc",9]],"blind":[]}}	\\x8f92c15cbcea046d6e8f2ee72309ac451a3dbedb071fb2875ac9f71644a35b10
lab	12	2	2026-12-27T04:54:08.144000000Z	{"at":"2026-12-27T04:54:08.144Z","case":2,"what":{"noted":"drain-begins","node":"pve4"}}	\\x8dc3a82d0000ba050ee8a1b4f27b619cf2b00be85f811468bbb43a7b071dd390
lab	13	2	2026-12-27T04:54:08.144000000Z	{"at":"2026-12-27T04:54:08.144Z","case":2,"what":{"noted":"leaves","guest":401,"name":"build","to":"pve3","how":"live"}}	\\x5706762cb8ac4bbae47c211f327edeef381692bbe3cfd70ccb11d1dbbcee51d1
lab	14	2	2026-12-27T04:54:11.334000000Z	{"at":"2026-12-27T04:54:11.334Z","case":2,"what":{"noted":"arrived","guest":401,"name":"build","node":"pve3","took":"3s"}}	\\xba00a000c002c85c01c1229ee5ba50fe83feddb0908388eea1e8045ad9f1ab45
lab	15	2	2026-12-27T04:54:23.746000000Z	{"at":"2026-12-27T04:54:23.746Z","case":2,"what":{"noted":"empty","node":"pve4"}}	\\x05d4bc6f5fd8dd8ea5e562aad86bab90bf779513f3233b5c263463f2b945b929
lab	16	2	2026-12-27T04:54:23.746000000Z	{"at":"2026-12-27T04:54:23.746Z","case":2,"what":{"noted":"took","node":"pve4","took":{"since":"2026-12-27T04:54:08.144Z","until":"2026-12-27T04:54:11.334Z","planned":{"secs":71,"stream":117440512,"basis":{"from":"default"}},"total_secs":15}}}	\\xef7d181d486de7c7c5670926e3307e33b3a00c7fde67fa85809f7bee4dabbf44
lab	17	2	2026-12-27T04:54:23.746000000Z	{"at":"2026-12-27T04:54:23.746Z","case":2,"what":{"noted":"handed-to-helper","node":"pve4"}}	\\x45a5d0b75700dbd4a2bda2acdd289b7a49e9e8c28eafbea5252e3651311d8566
lab	18	2	2026-12-27T04:54:24.876000000Z	{"at":"2026-12-27T04:54:24.876Z","case":2,"what":{"noted":"job-asked","node":"pve4","doing":"installs 2 packages","why":""}}	\\xc77d417bda35c426464fb9a6e09d492e298feda88ef724002d049502ac917e9d
lab	19	2	2026-12-27T04:54:29.421000000Z	{"at":"2026-12-27T04:54:29.421Z","case":2,"what":{"noted":"job-ended","job":"upgrade"}}	\\xf0149decd84732a3e2906a9df2bb6ac6b925494224cddaaf7751e0e3d0fe6fd5
lab	20	2	2026-12-27T04:54:29.522000000Z	{"at":"2026-12-27T04:54:29.522Z","case":2,"what":{"noted":"job-asked","node":"pve4","doing":"reboots","why":"kernel 7.0.14-2-pve"}}	\\x663628866d67b2f89041a392fc23a8dba33a62ff6a82402372f9ba3cf8565842
lab	21	2	2026-12-27T04:54:38.749000000Z	{"at":"2026-12-27T04:54:38.749Z","case":2,"what":{"noted":"rebooted","node":"pve4","kernel":"7.0.14-2-pve","took":"9s"}}	\\xc171f2ba5b940c276a172471be5a5d6222174167da3880da8b87712660b1cd23
lab	22	2	2026-12-27T04:54:39.209000000Z	{"at":"2026-12-27T04:54:39.209Z","case":2,"what":{"noted":"node-back","node":"pve4"}}	\\x0e436125bfe0f145e85f56d9a452da995eba8e731d0ba7e9346f83eb53a25389
lab	23	2	2026-12-27T04:54:39.209000000Z	{"at":"2026-12-27T04:54:39.209Z","case":2,"what":{"noted":"proof-begins","soak":"10s"}}	\\xf30b07313572a03195641e94a0abf43c6b0d8a97e96262ca680ae4023ff82850
lab	24	2	2026-12-27T04:54:50.935000000Z	{"at":"2026-12-27T04:54:50.935Z","case":2,"what":{"noted":"proved","soak":"10s"}}	\\x291040031b7cdcb19e72c395ba8db4cdfce0aaed26fbf48d8f1bf964822c4c37
lab	25	2	2026-12-27T04:54:50.935000000Z	{"at":"2026-12-27T04:54:50.935Z","case":2,"what":{"noted":"return-begins","why":{"ending":"returned"}}}	\\x5721b40b223cf738af3192c85886711378c35aa298d7f252607d55da6ab30e22
lab	26	2	2026-12-27T04:54:52.098000000Z	{"at":"2026-12-27T04:54:52.098Z","case":2,"what":{"noted":"goes-home","guest":401,"name":"build","how":"live"}}	\\x8c82d0398cb10a9639c5ee1cfe423a3020e87862009e5c13bd0a5b018339b1e0
lab	27	2	2026-12-27T04:54:55.424000000Z	{"at":"2026-12-27T04:54:55.424Z","case":2,"what":{"noted":"home","guest":401,"name":"build","took":"3s"}}	\\xb08e53eeee4ff1527bda136060bf47a3971c3cd2ab2f0ddc6f707149fb73a2ae
lab	28	2	2026-12-27T04:54:55.424000000Z	{"at":"2026-12-27T04:54:55.424Z","case":2,"what":{"noted":"closed","ending":{"ending":"returned"},"took":"50s","stay":0}}	\\x3ed03696eddfce702e104af8c708e5d9afa6417e4ddc868c71a71dfcb1716c82
lab	29	\N	2026-12-27T04:54:55.424000000Z	{"at":"2026-12-27T04:54:55.424Z","case":null,"what":{"noted":"node-done","round":"weekly-2026-12-27","node":"pve4","result":"2 packages, kernel 7.0.14-2-pve, back after 9s"}}	\\x5935ad9fba8ec911a7866ebe534da5df8df842d36ac31c9928c1758cab8a4946
lab	30	\N	2026-12-27T04:54:55.570000000Z	{"at":"2026-12-27T04:54:55.57Z","case":null,"what":{"noted":"round-waits","round":"weekly-2026-12-27","wait":{"wait":"first-soak","until":"2026-12-27T04:55:05.424Z"}}}	\\xe05225f121d21f32619591fd38a68eacaa91960d1e136ecfbc9a6fe1f91bab3e
lab	31	3	2026-12-27T04:55:05.729000000Z	{"at":"2026-12-27T04:55:05.729Z","case":3,"what":{"noted":"person-opened","node":"pve3","by":"schedule weekly","reason":"rolling update weekly-2026-12-27, upgrade"}}	\\x751315b451d91dd45693fbbb8132e077f2ca02463fff74d83409dd1d0db890e4
lab	32	3	2026-12-27T04:55:06.937000000Z	{"at":"2026-12-27T04:55:06.937Z","case":3,"what":{"noted":"planned","moves":1,"ha":0,"stays":0,"stops":0,"hash":"140a97141676f2e74a58b7b7aacb1aa84d5a7f58ce1829b5df683670a638b7e2"}}	\\xba773b02e7f9bd3b3e4e6937e19746b9852fb2cac94f857c6227e5656548a3f7
lab	33	3	2026-12-27T04:55:06.937000000Z	{"at":"2026-12-27T04:55:06.937Z","case":3,"what":{"noted":"warned","wait":{"wait":"no-spare-quorum","votes_left":2,"votes_total":4}}}	\\x57a444a628833447eeda23b308b361b869d5469c658bcb9bf8f0cd45159370af
lab	34	3	2026-12-27T04:55:09.227000000Z	{"at":"2026-12-27T04:55:09.227Z","case":3,"what":{"noted":"parts-listed","sources":[["proxmox",4],["bmc",9]],"blind":[]}}	\\x077f50759de3ad3e48c0d6cf5db9a6843d678e32a40501cfb96598f77b9e3516
lab	35	3	2026-12-27T04:55:09.227000000Z	{"at":"2026-12-27T04:55:09.227Z","case":3,"what":{"noted":"drain-begins","node":"pve3"}}	\\x460645fb47ad2b7df94a51551e86beab14f22a901fd8805c5d75e765d17a1c0e
lab	36	3	2026-12-27T04:55:09.227000000Z	{"at":"2026-12-27T04:55:09.227Z","case":3,"what":{"noted":"leaves","guest":301,"name":"dns","to":"pve4","how":"live"}}	\\x1793071a3269761a31aca133e8f7add635e192d385216779378778453bdc7dde
lab	37	3	2026-12-27T04:55:15.068000000Z	{"at":"2026-12-27T04:55:15.068Z","case":3,"what":{"noted":"arrived","guest":301,"name":"dns","node":"pve4","took":"5s"}}	\\x9fdc17de7559f1f8c40efb96e2a4932d9e84c201ffe324ee6314f67339736d5c
lab	38	3	2026-12-27T04:55:28.466000000Z	{"at":"2026-12-27T04:55:28.466Z","case":3,"what":{"noted":"empty","node":"pve3"}}	\\xbd949f279314b5d850a2c7d545f38fbb6499e9889f3f1489827145233cb9408e
lab	39	3	2026-12-27T04:55:28.466000000Z	{"at":"2026-12-27T04:55:28.466Z","case":3,"what":{"noted":"took","node":"pve3","took":{"since":"2026-12-27T04:55:09.227Z","until":"2026-12-27T04:55:15.068Z","planned":{"secs":71,"stream":117440512,"basis":{"from":"default"}},"total_secs":19}}}	\\x916a609f4016c6043064e173901dd97eef8c4fa6d60f445ebbedaf029f94c5b4
lab	40	3	2026-12-27T04:55:28.466000000Z	{"at":"2026-12-27T04:55:28.466Z","case":3,"what":{"noted":"handed-to-helper","node":"pve3"}}	\\xb0d6df126af52a8ae6213ea9e9c786634b4e55e3ca8b60272788de2ac0419335
lab	41	3	2026-12-27T04:55:29.665000000Z	{"at":"2026-12-27T04:55:29.665Z","case":3,"what":{"noted":"job-asked","node":"pve3","doing":"installs 2 packages","why":""}}	\\xd353d90fdd9bdd05595e48f75cc30e8ee00b28c2896edef0464c963d31b02001
lab	42	4	2026-12-27T04:55:33.613000000Z	{"at":"2026-12-27T04:55:33.613Z","case":4,"what":{"noted":"alarm-opened","node":"pve1","fault":{"node":"pve1","class":"fan","component":"Fan2"}}}	\\x9e5242f65e29de53cdba96bdaca6cbf5dc66108e60f0790bda35b377605821c0
lab	43	4	2026-12-27T04:55:43.620000000Z	{"at":"2026-12-27T04:55:43.62Z","case":4,"what":{"noted":"fault-joined","fault":{"node":"pve1","class":"fan","component":"Fan3"}}}	\\x737872534cce15207f04a0be8e871367096f1369d5f91acf85b79cbb33d8d76d
lab	44	4	2026-12-27T04:55:51.061000000Z	{"at":"2026-12-27T04:55:51.061Z","case":4,"what":{"noted":"fault-joined","fault":{"node":"pve1","class":"disk","component":"S-pve1-sdb"}}}	\\x8cedeaf083e3f1a5fa0c1b935594494e38bc8918e869abb6b73fd636693342cb
\.


--
-- Data for Name: leases; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leases (cluster, holder, term, until) FROM stdin;
lab	moved in	1	2026-12-27 05:11:14.934291+00
\.


--
-- Data for Name: measured; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.measured (cluster, task, ended, doc) FROM stdin;
\.


--
-- Data for Name: meta; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.meta (cluster, key, value) FROM stdin;
lab	journal_head	{"seq":44,"hash":"8cedeaf083e3f1a5fa0c1b935594494e38bc8918e869abb6b73fd636693342cb"}
lab	kept_asked_at	2026-12-27T04:53:27.180000000Z
lab	next_case	5
lab	pruned_at	2026-12-27T04:53:27.180000000Z
lab	seal	607276e7d9c4cfc79c34f08661657cf736f9ff44b3382231195402dcadb9e12c
\.


--
-- Data for Name: notices; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.notices (cluster, id, seq, case_id, at, doc) FROM stdin;
lab	red-cards/2026-12-27T04:53:27.273Z	1	\N	2026-12-27T04:53:27.273000000Z	{"id":"red-cards/2026-12-27T04:53:27.273Z","at":"2026-12-27T04:53:27.273Z","urgency":"page","title":"1 new recovery risk; the worst: cannot be recovered: no backup or replica is known that survives","body":"1 new recovery risk; the worst: cannot be recovered: no backup or replica is known that survives\\n\\nWhat pitlane does: tells you this once. Nothing is broken yet, but these guests would come back late or not at all.\\n\\nWhat to do: pitlane recovery shows the recovery status of all guests.\\n- Guest 204: cannot be recovered: no backup or replica is known that survives. Give it shared disks, a replica, or a backup elsewhere with room to restore it.\\n- Guest 204: it has no backup. Back it up to a storage outside its node and its own storage.\\n","node":null,"case":null,"to":["oncall"],"links_to":"recovery"}
lab	round/weekly-2026-12-27-20261227-045327/a0d674e4	2	\N	2026-12-27T04:53:36.447000000Z	{"id":"round/weekly-2026-12-27-20261227-045327/a0d674e4","at":"2026-12-27T04:53:36.447Z","urgency":"tell","title":"Rolling update weekly-2026-12-27 is covered by the standing approval of schedule weekly, with plan d71f6a8c9585","body":"Rolling update weekly-2026-12-27 is covered by the standing approval of schedule weekly, with plan d71f6a8c9585\\n\\nReason: upgrade on 3 nodes, asked by schedule weekly\\nDate: 2026-12-27T04:54:00Z to about 2026-12-27T06:16:18Z\\nInstalls: 2 packages: openssl and proxmox-kernel-7.0.14-2-pve-signed\\nEffect: no guest stops\\nWarning: pve2: guest 204 without any backup\\nWarning: each node: with the node out, one more loss leaves 2 of 4 votes, which is no majority\\n\\nWhat pitlane does: carries out this plan without a further question.\\n\\nWhat to do: nothing; to read it: pitlane round show weekly-2026-12-27; to call it off: pitlane round stop weekly-2026-12-27 --reason WHY\\n","node":null,"case":null,"to":["oncall"],"links_to":{"round":"weekly-2026-12-27-20261227-045327"}}
\.


--
-- Data for Name: places; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.places (budget, cluster, node, case_id, since) FROM stdin;
\.


--
-- Data for Name: poison; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.poison (cluster, id, at, why, size, body) FROM stdin;
lab	1	2026-12-27T04:55:42.678000000Z	/alerts/webhook: key is missing; write what identifies the alert in each of its reports. state is "broken"; write one of bad, good, unknown	36	\\x7b22736f75726365223a226e6167696f73222c227374617465223a2262726f6b656e227d
\.


--
-- Data for Name: records; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.records (cluster, kind, key, case_id, pending, doc, seal) FROM stdin;
lab	schedule-ledger	all	\N	0	{"saved":{"weekly":{"schedule":{"name":"weekly","every":"Sunday","standing_approval":{"changes":["packages","kernel"],"downtime":["restart"]},"refresh":true,"work":"upgrade","script":null,"nodes":"all","except":["pve1"],"order":["pve4","pve3","pve2"],"first":{"nodes":1,"soak":"10s"},"reboot":null,"when":"window","soak":"10s","back_within":"30m","stop_on":["failure"],"at_once":1},"by":"operator","at":"2026-12-27T04:53:27.95Z"}},"histories":{"quarterly":{"every":"last Friday of every third month","settled_until":"2026-12-27T04:53:27.273Z","dates":[],"missed":0,"next_begins":"2027-01-29T22:00:00Z","is_reported_unusable":false},"weekly":{"every":"Sunday","settled_until":"2026-12-27T04:53:27.95Z","dates":[{"date":{"day":"2026-12-27","begins":"2026-12-27T04:54:00Z","begin_by":"2026-12-27T11:00:00Z","has_window":true},"outcome":"started","round":"weekly-2026-12-27-20261227-045327","detail":"","since":"2026-12-27T04:53:27.95Z"}],"missed":0,"next_begins":"2027-01-03T04:54:00Z","is_reported_unusable":false}}}	\\x0aceb779b42d1110dc4bd538aabf2124edc879cd39a368b3d82be7fe2e8e0804
lab	status-days	all	\N	0	{"since":"2026-12-27T04:53:27.206Z","days":{"2026-12-27":"no-failure"}}	\\x18f10c81f42ef5f14f8385af99077cc93d1fafc81ad345ad4f74b2a6a0049c4d
lab	node-packages	pve1	\N	0	{"node":"pve1","pending":[{"name":"openssl","installed":"3.5.1-1","candidate":"3.5.4-1","security":true},{"name":"proxmox-kernel-7.0.14-2-pve-signed","installed":null,"candidate":"7.0.14-2","security":false}],"installed":{"openssl":{"version":"3.5.1-1","since":"2026-12-27T04:53:27.278Z"},"pve-manager":{"version":"9.2.11","since":"2026-12-27T04:53:27.278Z"},"pve-qemu-kvm":{"version":"10.0.13-1","since":"2026-12-27T04:53:27.278Z"},"qemu-server":{"version":"9.2.1","since":"2026-12-27T04:53:27.278Z"}},"kernel":{"version":"7.0.9-1-pve","since":"2026-12-27T04:53:27.278Z"},"replaced":{},"replaced_kernels":[]}	\\x1749343a33efc2b5872bc2fddb5a3044fab595a5ed2ad93c742e80ad0ac987b1
lab	node-packages	pve4	\N	0	{"node":"pve4","pending":[],"installed":{"openssl":{"version":"3.5.4-1","since":"2026-12-27T04:54:29.363Z"},"proxmox-kernel-7.0.14-2-pve-signed":{"version":"7.0.14-2","since":"2026-12-27T04:54:29.363Z"},"pve-manager":{"version":"9.2.11","since":"2026-12-27T04:53:27.337Z"},"pve-qemu-kvm":{"version":"10.0.13-1","since":"2026-12-27T04:53:27.337Z"},"qemu-server":{"version":"9.2.1","since":"2026-12-27T04:53:27.337Z"}},"kernel":{"version":"7.0.14-2-pve","since":"2026-12-27T04:54:38.58Z"},"replaced":{"openssl":[{"version":"3.5.1-1","since":"2026-12-27T04:53:27.337Z","until":"2026-12-27T04:53:27.337Z"}]},"replaced_kernels":[{"version":"7.0.9-1-pve","since":"2026-12-27T04:53:27.337Z","until":"2026-12-27T04:54:29.363Z"}]}	\\xf4cd2272ad5af17f687d2bb312511c0e4e4678f325184219d2efc3b68109cc24
lab	node-packages	pve3	\N	0	{"node":"pve3","pending":[{"name":"openssl","installed":"3.5.1-1","candidate":"3.5.4-1","security":true},{"name":"proxmox-kernel-7.0.14-2-pve-signed","installed":null,"candidate":"7.0.14-2","security":false}],"installed":{"openssl":{"version":"3.5.1-1","since":"2026-12-27T04:53:27.313Z"},"pve-manager":{"version":"9.2.11","since":"2026-12-27T04:53:27.313Z"},"pve-qemu-kvm":{"version":"10.0.13-1","since":"2026-12-27T04:53:27.313Z"},"qemu-server":{"version":"9.2.1","since":"2026-12-27T04:53:27.313Z"}},"kernel":{"version":"7.0.9-1-pve","since":"2026-12-27T04:53:27.313Z"},"replaced":{},"replaced_kernels":[]}	\\xef874f876b79fd88654caccb4883f17fc2da78c3d41e29e699a9ba1bda9cf56b
lab	node-packages	pve2	\N	0	{"node":"pve2","pending":[{"name":"openssl","installed":"3.5.1-1","candidate":"3.5.4-1","security":true},{"name":"proxmox-kernel-7.0.14-2-pve-signed","installed":null,"candidate":"7.0.14-2","security":false}],"installed":{"openssl":{"version":"3.5.1-1","since":"2026-12-27T04:53:27.31Z"},"pve-manager":{"version":"9.2.11","since":"2026-12-27T04:53:27.31Z"},"pve-qemu-kvm":{"version":"10.0.13-1","since":"2026-12-27T04:53:27.31Z"},"qemu-server":{"version":"9.2.1","since":"2026-12-27T04:53:27.31Z"}},"kernel":{"version":"7.0.9-1-pve","since":"2026-12-27T04:53:27.31Z"},"replaced":{},"replaced_kernels":[]}	\\x0fdf7635707716d99509c73ad79ab5aaebb4434456dcf5eb91744a625b6e1892
lab	patch-state	cluster	\N	0	{"nodes":{"pve1":{"software":{"value":{"source":"helper","pending":2,"security":1,"held":[],"lists_fetched_at":"2026-12-27T04:43:27Z","reboot_due":null,"boot_id":"pve1-boot-0","kernel":"7.0.9-1-pve","next_kernel":"7.0.9-1-pve","pinned_kernel":null,"proxmox":"9.2.11","ceph":null,"problems":[]},"read_at":"2026-12-27T04:53:27.278Z","failure":null},"firmware":{"value":{"maker":"Example","model":"E100","bios":"2.1","bmc":"7.1"},"read_at":"2026-12-27T04:53:27.357Z","failure":null}},"pve2":{"software":{"value":{"source":"helper","pending":2,"security":1,"held":[],"lists_fetched_at":"2026-12-27T04:43:27Z","reboot_due":null,"boot_id":"pve2-boot-0","kernel":"7.0.9-1-pve","next_kernel":"7.0.9-1-pve","pinned_kernel":null,"proxmox":"9.2.11","ceph":null,"problems":[]},"read_at":"2026-12-27T04:53:27.31Z","failure":null},"firmware":{"value":{"maker":"Example","model":"E100","bios":"2.1","bmc":"7.1"},"read_at":"2026-12-27T04:53:27.357Z","failure":null}},"pve3":{"software":{"value":{"source":"helper","pending":2,"security":1,"held":[],"lists_fetched_at":"2026-12-27T04:45:29Z","reboot_due":null,"boot_id":"pve3-boot-0","kernel":"7.0.9-1-pve","next_kernel":"7.0.9-1-pve","pinned_kernel":null,"proxmox":"9.2.11","ceph":null,"problems":[]},"read_at":"2026-12-27T04:55:29.533Z","failure":null},"firmware":{"value":{"maker":"Example","model":"E100","bios":"2.1","bmc":"7.1"},"read_at":"2026-12-27T04:53:27.357Z","failure":null}},"pve4":{"software":{"value":{"source":"helper","pending":0,"security":0,"held":[],"lists_fetched_at":"2026-12-27T04:45:32Z","reboot_due":null,"boot_id":"pve4-boot-1","kernel":"7.0.14-2-pve","next_kernel":"7.0.14-2-pve","pinned_kernel":null,"proxmox":"9.2.11","ceph":null,"problems":[]},"read_at":"2026-12-27T04:55:32.285Z","failure":null},"firmware":{"value":{"maker":"Example","model":"E100","bios":"1.9","bmc":"7.1"},"read_at":"2026-12-27T04:54:55.469Z","failure":null}}}}	\\x8085dd65485b515d0a0892906cafdac43b90b5d9398cfa76df813423275cb78e
lab	monitor-node	pve1	\N	0	{"node":"pve1","parts":[[{"class":"fan","name":"Fan1"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan2"},{"listed_by":"bmc-summary","logged":{"at":"2026-12-27T04:55:42.523Z","read_at":"2026-12-27T04:55:42.523Z","health":"good","text":"Fan2 RPM is within range."}}],[{"class":"fan","name":"Fan3"},{"listed_by":"bmc-summary","findings":{"bmc-summary":"critical"}}],[{"class":"power-supply","name":"PS1"},{"listed_by":"bmc-summary","serial":"P1-pve1"}],[{"class":"power-supply","name":"PS2"},{"listed_by":"bmc-summary","serial":"P2-pve1"}],[{"class":"memory","name":"DIMM A1"},{"listed_by":"bmc-details","serial":"M-pve1"}],[{"class":"storage-controller","name":"HBA"},{"listed_by":"bmc-details","serial":"C-pve1"}],[{"class":"disk","name":"Disk 1"},{"listed_by":"bmc-details","serial":"S-pve1-sda","alias":"S-pve1-sda"}],[{"class":"disk","name":"S-pve1-sda"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve1-sda","device":"/dev/sda","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:53:27.901Z"}}}],[{"class":"disk","name":"S-pve1-sdb"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve1-sdb","device":"/dev/sdb","findings":{"smart":"warning"},"counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:53:27.919Z"}}}]],"alerts":[[{"class":"fan","name":"Fan2"},{"firing":[],"changed_at":"2026-12-27T04:55:42.523Z"}],[{"class":"fan","name":"Fan3"},{"firing":[{"fingerprint":"50f1aed5126d7929","labels":{"alarm_class":"fan","alertname":"FanUnhealthy","component":"Fan3","node":"pve1","pitlane_origin":"monitor","severity":"critical"},"starts_at":"2026-12-27T04:55:42.632Z","received_at":"2026-12-27T04:55:42.632Z","ends_at":null}],"changed_at":"2026-12-27T04:55:42.632Z"}],[{"class":"disk","name":"S-pve1-sdb"},{"firing":[{"fingerprint":"149f07989a1d5096","labels":{"alarm_class":"disk","alertname":"DiskUnhealthy","component":"S-pve1-sdb","node":"pve1","pitlane_origin":"monitor","severity":"warning"},"starts_at":"2026-12-27T04:55:50.82Z","received_at":"2026-12-27T04:55:50.82Z","ends_at":null}],"changed_at":"2026-12-27T04:55:50.82Z"}]],"bmc":{"redfish":"https://127.0.0.1:26014"},"is_bmc_silent":false,"log":{"position":{"last_id":"4","last_created":"2026-12-27T04:55:42Z","mark":"{\\"log\\":\\"/redfish/v1/Managers/1/LogServices/SEL/Entries\\",\\"last\\":[[\\"1\\",\\"bdb48adf1c64\\"],[\\"2\\",\\"6cacabf13bba\\"],[\\"3\\",\\"d09c88e7198f\\"],[\\"4\\",\\"cc4744b99950\\"]],\\"first\\":\\"bdb48adf1c64\\"}"},"advanced_at":"2026-12-27T04:55:42.431Z","condition":"in-service"},"outbox":[]}	\\xed3c363dbaf2e40e696432392eccf7b6db5fe41b510f66ead7d4b1ff15206928
lab	round-owner-hints	weekly-2026-12-27-20261227-045327	\N	1	{"round":"weekly-2026-12-27-20261227-045327","guests":{"201":{},"202":{},"203":{},"204":{},"301":{},"401":{}}}	\\xedc2f4716703321292d60c25dd646dbe1fe5285daefa61d68461d2170c80e8d9
lab	round	weekly-2026-12-27-20261227-045327	1	1	{"file":{"round":"weekly-2026-12-27","work":"upgrade","script":null,"nodes":"all","except":["pve1"],"order":["pve4","pve3","pve2"],"first":{"nodes":1,"soak":"10s"},"reboot":null,"when":"window","soak":"10s","back_within":"30m","stop_on":["failure"],"at_once":1,"refresh":true},"by":"schedule weekly","started_at":"2026-12-27T04:53:27.95Z","yes":false,"nodes":[{"node":"pve4","state":{"is":"done","at":"2026-12-27T04:54:55.424Z","watched":true},"plan":{"guests":1,"move_secs":71,"downtime":{},"runs_pitlane":false,"start_at_boot":[],"warnings":[],"packages":2,"reboot":"kernel 7.0.14-2-pve","idle":false,"effect":{"guests":{"401":{"name":"build","fate":"keeps-running"}},"nodes":{"pve3":{"memory":68719476736,"before":8589934592,"after":9663676416}}}},"cases":[2],"left_at":"2026-12-27T04:54:08.144Z","uptimes_when_done":{"pve1":500000,"pve2":500000,"pve3":500000,"pve4":18},"result":{"job_done":true,"rebooted_at":"2026-12-27T04:54:29.522Z","hypervisor":{"pve-qemu-kvm":"10.0.13-1","qemu-server":"9.2.1"},"installed":{"openssl":"3.5.4-1","proxmox-kernel-7.0.14-2-pve-signed":"7.0.14-2"},"kernel":"7.0.14-2-pve","back_after":"9s","failure":null,"lines":[]},"guest_outcome":{"moved_live":1,"downtime":{},"disrupted":[],"not_returned":0}},{"node":"pve3","state":{"is":"waiting"},"plan":{"guests":1,"move_secs":71,"downtime":{},"runs_pitlane":false,"start_at_boot":[],"warnings":[],"packages":2,"reboot":"kernel 7.0.14-2-pve","idle":false,"effect":{"guests":{"301":{"name":"dns","fate":"keeps-running"}},"nodes":{"pve4":{"memory":68719476736,"before":8589934592,"after":9663676416}}}},"cases":[3],"left_at":"2026-12-27T04:55:09.227Z","result":{"job_done":false,"rebooted_at":null,"hypervisor":{"pve-qemu-kvm":"10.0.13-1","qemu-server":"9.2.1"},"installed":{},"kernel":"7.0.9-1-pve","back_after":null,"failure":null,"lines":[]},"guest_outcome":{"moved_live":1,"downtime":{},"disrupted":[],"not_returned":0}},{"node":"pve2","state":{"is":"waiting"},"plan":{"guests":4,"move_secs":1227,"downtime":{},"runs_pitlane":false,"start_at_boot":[],"warnings":[],"packages":2,"reboot":"kernel 7.0.14-2-pve","idle":false,"effect":{"guests":{"201":{"name":"erp","fate":"keeps-running"},"202":{"name":"files","fate":"keeps-running"},"203":{"name":"crm","fate":"keeps-running"},"204":{"name":"scratch","fate":"keeps-running"}},"nodes":{"pve3":{"memory":68719476736,"before":8589934592,"after":10737418240},"pve4":{"memory":68719476736,"before":8589934592,"after":10737418240}}}},"cases":[],"left_at":null,"result":{"job_done":false,"rebooted_at":null,"hypervisor":{"pve-qemu-kvm":"10.0.13-1","qemu-server":"9.2.1"},"installed":{},"kernel":null,"back_after":null,"failure":null,"lines":[]}}],"offer":null,"first_approver":null,"approved":{"plan":{"packages":{"openssl":"3.5.4-1","proxmox-kernel-7.0.14-2-pve-signed":"7.0.14-2"},"removals":[],"script":null,"downtime":{},"versions":["Proxmox 9.2.11"],"warnings":["pve2: guest 204 without any backup","each node: with the node out, one more loss leaves 2 of 4 votes, which is no majority"],"refusals":[],"installed":{"openssl":"3.5.1-1"},"reboots":true},"approval":{"by":"schedule weekly","at":"2026-12-27T04:53:36.447Z","hash":"d71f6a8c958544ae3f2ba0814fcff57714563fe5383cf01f5b509d3e0dd1fb97"}},"halt":null,"stop":null,"end":null,"wait":null,"known_faults":[],"story":[{"at":"2026-12-27T04:53:27.95Z","text":"schedule weekly plans rolling update weekly-2026-12-27 for 2026-12-27T04:54:00Z: upgrade on 3 nodes."},{"at":"2026-12-27T04:53:27.95Z","text":"Rolling update weekly-2026-12-27 waits: the nodes refresh their package lists."},{"at":"2026-12-27T04:53:36.447Z","text":"Rolling update weekly-2026-12-27 is covered by the standing approval of schedule weekly, with plan d71f6a8c9585."},{"at":"2026-12-27T04:53:36.447Z","text":"Rolling update weekly-2026-12-27 waits: its date is 2026-12-27T04:54:00Z."},{"at":"2026-12-27T04:54:55.424Z","text":"Rolling update weekly-2026-12-27 is done with pve4: 2 packages, kernel 7.0.14-2-pve, back after 9s."},{"at":"2026-12-27T04:54:55.57Z","text":"Rolling update weekly-2026-12-27 waits: the first nodes are monitored with their guests until 2026-12-27T04:55:05Z."}],"date":{"begins":"2026-12-27T04:54:00Z","begin_by":"2026-12-27T11:00:00Z","is_reached":true},"preparation":{"pass":null,"planned_at":"2026-12-27T04:53:36.447Z","refusals":[],"obstacle":{"wait":"cannot-see","source":"bmc","why":{"unknown":{"kind":"not-yet","text":"the BMC is being read, for 0s so far"}}}},"schedule":{"name":"weekly","standing_approval":{"changes":["packages","kernel"],"downtime":["restart"]}},"announcement":{"number":1}}	\\x657207df2b2a17037b7113b7ea7de9b881f91a6b0fdd979f61f980e7befd6471
lab	monitor-node	pve2	\N	0	{"node":"pve2","parts":[[{"class":"fan","name":"Fan1"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan2"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan3"},{"listed_by":"bmc-summary"}],[{"class":"power-supply","name":"PS1"},{"listed_by":"bmc-summary","serial":"P1-pve2"}],[{"class":"power-supply","name":"PS2"},{"listed_by":"bmc-summary","serial":"P2-pve2"}],[{"class":"memory","name":"DIMM A1"},{"listed_by":"bmc-details","serial":"M-pve2"}],[{"class":"storage-controller","name":"HBA"},{"listed_by":"bmc-details","serial":"C-pve2"}],[{"class":"disk","name":"Disk 1"},{"listed_by":"bmc-details","serial":"S-pve2-sda","alias":"S-pve2-sda"}],[{"class":"disk","name":"S-pve2-sda"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve2-sda","device":"/dev/sda","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:53:27.919Z"}}}],[{"class":"disk","name":"S-pve2-sdb"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve2-sdb","device":"/dev/sdb","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:53:27.984Z"}}}]],"alerts":[],"bmc":{"redfish":"https://127.0.0.1:26015"},"is_bmc_silent":false,"log":{"position":{"last_id":null,"last_created":null,"mark":"{\\"log\\":\\"/redfish/v1/Managers/1/LogServices/SEL/Entries\\",\\"last\\":[],\\"first\\":null}"},"advanced_at":"2026-12-27T04:53:27.822Z","condition":"in-service"},"outbox":[]}	\\x80c209c100c895145762bf31d2cd12ae91ab320afa0109714d066db74d538346
lab	monitor-node	pve3	\N	0	{"node":"pve3","parts":[[{"class":"fan","name":"Fan1"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan2"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan3"},{"listed_by":"bmc-summary"}],[{"class":"power-supply","name":"PS1"},{"listed_by":"bmc-summary","serial":"P1-pve3"}],[{"class":"power-supply","name":"PS2"},{"listed_by":"bmc-summary","serial":"P2-pve3"}],[{"class":"memory","name":"DIMM A1"},{"listed_by":"bmc-details","serial":"M-pve3"}],[{"class":"storage-controller","name":"HBA"},{"listed_by":"bmc-details","serial":"C-pve3"}],[{"class":"disk","name":"Disk 1"},{"listed_by":"bmc-details","serial":"S-pve3-sda","alias":"S-pve3-sda"}],[{"class":"disk","name":"S-pve3-sda"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve3-sda","device":"/dev/sda","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:53:27.919Z"}}}],[{"class":"disk","name":"S-pve3-sdb"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve3-sdb","device":"/dev/sdb","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:53:27.95Z"}}}]],"alerts":[],"bmc":{"redfish":"https://127.0.0.1:26016"},"is_bmc_silent":false,"log":{"position":{"last_id":null,"last_created":null,"mark":"{\\"log\\":\\"/redfish/v1/Managers/1/LogServices/SEL/Entries\\",\\"last\\":[],\\"first\\":null}"},"advanced_at":"2026-12-27T04:53:27.822Z","condition":"offline"},"outbox":[]}	\\x448cb669f892b912c20f77e814e46cc50c65964b7c893c4052a4fbbf6791cb55
lab	monitor-node	pve4	\N	0	{"node":"pve4","parts":[[{"class":"fan","name":"Fan1"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan2"},{"listed_by":"bmc-summary"}],[{"class":"fan","name":"Fan3"},{"listed_by":"bmc-summary"}],[{"class":"power-supply","name":"PS1"},{"listed_by":"bmc-summary","serial":"P1-pve4"}],[{"class":"power-supply","name":"PS2"},{"listed_by":"bmc-summary","serial":"P2-pve4"}],[{"class":"memory","name":"DIMM A1"},{"listed_by":"bmc-details","serial":"M-pve4"}],[{"class":"storage-controller","name":"HBA"},{"listed_by":"bmc-details","serial":"C-pve4"}],[{"class":"disk","name":"Disk 1"},{"listed_by":"bmc-details","serial":"S-pve4-sda","alias":"S-pve4-sda"}],[{"class":"disk","name":"S-pve4-sda"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve4-sda","device":"/dev/sda","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:53:27.984Z"}}}],[{"class":"disk","name":"S-pve4-sdb"},{"listed_by":"disk-list","model":"SSD 960","serial":"S-pve4-sdb","device":"/dev/sdb","counters":{"reallocated-sectors":{"baseline":3,"last":3,"changed_at":"2026-12-27T04:53:28.001Z"}}}]],"alerts":[],"bmc":{"redfish":"https://127.0.0.1:26017"},"is_bmc_silent":false,"log":{"position":{"last_id":null,"last_created":null,"mark":"{\\"log\\":\\"/redfish/v1/Managers/1/LogServices/SEL/Entries\\",\\"last\\":[],\\"first\\":null}"},"advanced_at":"2026-12-27T04:53:27.822Z","condition":"in-service"},"outbox":[]}	\\xca2ba39fa62d85a547002f1531ec0b982fe5b5f5dea30f61b21a48d58767bd8d
lab	monitor-log-times	cluster	\N	0	{"written_at":"2026-12-27T04:53:28.124Z","read_at":{"pve1":"2026-12-27T04:53:27.822Z","pve2":"2026-12-27T04:53:27.822Z","pve3":"2026-12-27T04:53:27.822Z","pve4":"2026-12-27T04:53:28.001Z"}}	\\x5716262e554bec38c7cfe1b01b293bb15cc9c302d3d7ae402b51fa7d1cd89310
lab	card-counts	card-counts	\N	0	{"read_at":"2026-12-27T04:53:27.273Z","cards":{"red":1,"green":11},"readiness":{"over_promised_time":0,"over_promised_loss":0,"last_tests":{},"never_tested":12,"tests_overdue":0,"oldest_test_at":null}}	\\xc0ab0c03edb264e8e6fac7bdde6e8cd498ed39e0435ab4f21cd04508c10992e5
lab	will	203	\N	0	{"guest":203,"name":"crm","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"cafe","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"shared:vm-203-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":203,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/203/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x54319fb120362022f8d46e5a8672bfb4e32ee6235374e87f470269cf1c3ba2d8
lab	cluster-setup	cluster-setup	\N	0	{"read_at":"2026-12-27T04:53:27.273Z","setups_read_at":"2026-12-27T04:53:27.273Z","nodes":{"pve1":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}},"pve2":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}},"pve3":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}},"pve4":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}}},"machines":{"pve1":{"model":"AMD EPYC","flags":["aes","apic","avx","avx2","cmov","cx8","de","fpu","lm","mca","mce","msr","mtrr","nx","pae","pge","pse","sep","svm","tsc","vme"],"version":"9.2.11","revisions":[],"bridges":["vmbr0"]},"pve2":{"model":"AMD EPYC","flags":["aes","apic","avx","avx2","cmov","cx8","de","fpu","lm","mca","mce","msr","mtrr","nx","pae","pge","pse","sep","svm","tsc","vme"],"version":"9.2.11","revisions":[],"bridges":["vmbr0"]},"pve3":{"model":"AMD EPYC","flags":["aes","apic","avx","avx2","cmov","cx8","de","fpu","lm","mca","mce","msr","mtrr","nx","pae","pge","pse","sep","svm","tsc","vme"],"version":"9.2.11","revisions":[],"bridges":["vmbr0"]},"pve4":{"model":"AMD EPYC","flags":["aes","apic","avx","avx2","cmov","cx8","de","fpu","lm","mca","mce","msr","mtrr","nx","pae","pge","pse","sep","svm","tsc","vme"],"version":"9.2.11","revisions":[],"bridges":["vmbr0"]}},"ha_rules":{"resources":{},"nodes":[],"guests":[],"broken":{},"auto_rebalance":false,"datacenter":{"scheduler":"basic","counts_managed_only":false,"workers":null,"bwlimit":null}},"stores":{"pbs":{"kind":"pbs","shared":true,"nodes":[],"server":"192.0.2.50","base":"the server 192.0.2.50","backups":{"known":{"value":[],"at":"2026-12-27T04:53:27.638Z"}},"datastore":{"server":"192.0.2.50","port":8007,"name":"main","namespace":null,"fingerprint":null},"content":["backup"],"pool":null,"key":null},"shared":{"kind":"rbd","shared":true,"nodes":[],"server":null,"base":"this cluster's Ceph","backups":"not-asked","content":["images","rootdir"],"pool":null,"key":null,"ceph":{"pools":["rbd"],"monitors":[]}},"tank":{"kind":"zfspool","shared":false,"nodes":[],"server":null,"base":null,"backups":"not-asked","content":["images","rootdir"],"pool":"tank","key":null}},"listed_at":{"pbs":"2026-12-27T04:53:27.638Z"},"jobs":[{"id":"nightly","enabled":true,"storage":"pbs","node":null,"guests":{"all-but":[]}}],"privileges":{"granted":{"/":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/access":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/mapping":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/nodes":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/pool":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/sdn":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/storage":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/vms":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"]}},"votes":{"nodes":{"pve1":1,"pve2":1,"pve3":1,"pve4":1},"qdevice":0,"qdevice_away":false},"addresses":{"pve1":["127.0.0.1"],"pve2":["127.0.0.1"],"pve3":["127.0.0.1"],"pve4":["127.0.0.1"]},"reminded_at":"2026-12-27T04:53:27.273Z","pages":true}	\\x3991025b98aad6b0399d4b02b649bd41c2e33bf1566e4587d7fe08cdad4a1060
lab	will	101	\N	0	{"guest":101,"name":"shop","kind":"qemu","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"shared:vm-101-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":101,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/101/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x4669164dc09c1ca776208af218fbdc3ae465c1266c4951eb0a5c29754ae7fe85
lab	will	102	\N	0	{"guest":102,"name":"proxy","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-102-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":102,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/102/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x0a6d5c34cc70555a72814a790749744d17a9bf30ce151037bba9a37310c586f9
lab	will	103	\N	0	{"guest":103,"name":"wiki","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"bakery","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-103-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":103,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/103/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xf2ef968a0dfb5c06038fb3b8d421ab0e1810b9f4c7f6f41f6aa04dcc7136a2e6
lab	will	104	\N	0	{"guest":104,"name":"tickets","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"cafe","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-104-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":104,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/104/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x6dc42a96684d81cff138a9a058b0a0a19d3a9dcf5f9f74e7cf35b391e25a6eae
lab	will	105	\N	0	{"guest":105,"name":"blog","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"dental","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-105-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":105,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/105/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x2e8a1ddc8736b8cb4dd1a7ec82d82e92830b13931eb440337a5d30ecef39319a
lab	will	106	\N	0	{"guest":106,"name":"forum","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"energy","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-106-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":null,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":106,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/106/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x0c0520fdf8f60cc5b839e5f658871ba089c57b95718142215049f17cc832df17
lab	will	201	\N	0	{"guest":201,"name":"erp","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"tank:vm-201-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":201,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/201/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xa6ff47531531369f8fc4638c631ae985dcdf34181f3acc8bf18ae953b2f5e1c9
lab	will	202	\N	0	{"guest":202,"name":"files","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"bakery","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"tank:vm-202-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":202,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/202/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xfc088073862e1a3ae03323f9e70953e9f1bb33f903c43e607a8a2b9076ea7237
lab	will	204	\N	0	{"guest":204,"name":"scratch","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"energy","setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"tank:vm-204-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[],"created_at":null,"paged":{"no-way-back":null,"no-good-backup":null},"red_since":"2026-12-27T04:53:27.273Z"}	\\x7c082d6104d399c428c3635a1cbb14f4747fe7215bb469b38614e68fae05ecf8
lab	will	301	\N	0	{"guest":301,"name":"dns","kind":"qemu","node":"pve4","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":null,"setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"shared:vm-301-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":301,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/301/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"history":{"setup_read_at":"2026-12-27T04:55:53.031Z"},"paged":{},"red_since":null}	\\x01ec09d2610f55d1c754424f273b737e09a122c53859716056a2a18b91a3f804
lab	will	401	\N	0	{"guest":401,"name":"build","kind":"qemu","node":"pve4","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":null,"setup":{"identity":{"ctime":"2026-11-21T23:01:32Z","uuid":null,"macs":[]},"disks":[{"key":"scsi0","volume":"shared:vm-401-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"requirements":{"cpu":"x86-64-v2-AES","vcpus":2,"machine":null},"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":401,"at":"2026-12-27T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/401/2026-12-27T00:00:00Z","key":null}}],"created_at":null,"history":{"setup_read_at":"2026-12-27T04:55:09.227Z"},"paged":{},"red_since":null}	\\x5e9ea3a407d1ebd0e2117d5da8be2366cdee2b883755f12c91534ed3a6c6a22a
lab	maintenance	1	1	1	{"case":1,"earlier":[{"at":"2026-12-27T04:53:36.447Z","change":"stage","stage":"announced","begins":"2026-12-27T04:54:00Z","ends":"2026-12-27T06:45:00Z","eta":"on-time","harm":"nothing","emergency":false,"rolling":true}],"latest":{"at":"2026-12-27T04:54:08.144Z","change":"stage","stage":"working","begins":"2026-12-27T04:54:08.144Z","ends":"2026-12-27T06:45:00Z","eta":"on-time","harm":"nothing","emergency":false,"rolling":true}}	\\x7561bce794771b3a0490905bdba73c2103f8f28fbaebc523ca0e1f85777b251b
lab	webhook-alert	zabbix:23456	\N	1	{"id":"zabbix:23456","reported_at":"2026-12-27T04:55:42.294Z","sequence":41,"firing":{"problem":{"host":"pve1","address":null,"kind":"psu","part":"PS2","severity":"info","text":"Netzteil 2: Eingangsspannung zu niedrig für 5 s"},"since":"2026-12-27T04:55:42.294Z","ended_at":null,"is_unknown":false,"resolved_by":null}}	\\x458fdb1ae39cf9d6f75477193215d5f567574d189b20e4a0f63e1103146df1c7
lab	webhook-alert	icinga:pve3!temp	\N	0	{"id":"icinga:pve3!temp","reported_at":"2026-12-27T04:55:42.454Z","sequence":8,"firing":{"problem":{"host":"pve3","address":null,"kind":"temperature","part":"","severity":"info","text":"inlet at 31 C"},"since":"2026-12-27T04:55:42.432Z","ended_at":"2026-12-27T04:55:42.454Z","is_unknown":false,"resolved_by":null}}	\\xb47baa4e613c7662cf34826204b955cd932a49534e833161924fd3c0257429c9
lab	webhook-alert	checkmk:sw1!Fan 1	\N	1	{"id":"checkmk:sw1!Fan 1","reported_at":"2026-12-27T04:55:42.518Z","sequence":null,"firing":{"problem":{"host":"sw1","address":null,"kind":"fan","part":"","severity":"warning","text":"a switch, which is no node"},"since":"2026-12-27T04:55:42.518Z","ended_at":null,"is_unknown":true,"resolved_by":null}}	\\x6d26a9dc2475d5602c99ffeee4c31768bbd9a425d11051b07307d1c5cae682b3
\.


--
-- Data for Name: requests; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.requests (cluster, id, at, doc, reply, replied_at, seal) FROM stdin;
lab	f1b964306b885b372bccfada69dac47c	2026-12-27T04:53:27.764000000Z	{"id":"f1b964306b885b372bccfada69dac47c","by":"operator","at":"2026-12-27T04:53:27.764Z","ask":{"ask":"round","do":"save-schedule","schedule":{"name":"weekly","every":"Sunday","standing_approval":{"changes":["packages","kernel"],"downtime":["restart"]},"refresh":true,"work":"upgrade","script":null,"nodes":"all","except":["pve1"],"order":["pve4","pve3","pve2"],"first":{"nodes":1,"soak":"10s"},"reboot":null,"when":"window","soak":"10s","back_within":"30m","stop_on":["failure"],"at_once":1}}}	{"reply":"accepted","case":null}	2026-12-27T04:53:27.950000000Z	\N
\.


--
-- Data for Name: schema; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.schema (one, version, oldest_reader) FROM stdin;
1	2	1
\.


--
-- Data for Name: steps; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.steps (cluster, id, case_id, tries, at, outcome, seal) FROM stdin;
lab	case-2/away-401	2	1	2026-12-27T04:54:08.155000000Z	{"outcome":"done","ticket":null}	\\x9765452a30aec2bec49bd0bad3a75ebc7d3c51a0a1a121984e524f55276422f2
lab	case-2/home-401	2	1	2026-12-27T04:54:52.122000000Z	{"outcome":"done","ticket":null}	\\x8af8aed1584343b69f1b05c2f1cf289bf59a38796f50545b9a3bebbe5ad69df3
lab	case-2/reboot-1	2	1	2026-12-27T04:54:29.564000000Z	{"outcome":"done","ticket":null}	\\xdb250398f520b007a44696b2602b04a76eb03553a620d83f015ab022113b0b07
lab	case-2/upgrade-1	2	1	2026-12-27T04:54:25.007000000Z	{"outcome":"done","ticket":null}	\\xd995b22e468edefa7789af73c44def6aa33b906f92057f8b8a431707b45c4a50
lab	case-3/away-301	3	1	2026-12-27T04:55:09.282000000Z	{"outcome":"done","ticket":null}	\\xeedfc75d041f6dcecff2a978b0afc65fabdcdc00300b10603c370435fe6d758f
lab	case-3/upgrade-1	3	1	2026-12-27T04:55:29.743000000Z	{"outcome":"done","ticket":null}	\\x15a4b2c150677bb7382a0fe80d0d62882b2d077253cb9fe104486b3e6fe36ca6
\.


--
-- Data for Name: work_orders; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.work_orders (cluster, number, key, case_id, at, status, closed_at, doc) FROM stdin;
\.


--
-- Name: bells bells_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.bells
    ADD CONSTRAINT bells_pkey PRIMARY KEY (cluster);


--
-- Name: budgets budgets_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.budgets
    ADD CONSTRAINT budgets_pkey PRIMARY KEY (budget);


--
-- Name: cases cases_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.cases
    ADD CONSTRAINT cases_pkey PRIMARY KEY (cluster, id);


--
-- Name: comments comments_cluster_number_place_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.comments
    ADD CONSTRAINT comments_cluster_number_place_key UNIQUE (cluster, number, place);


--
-- Name: comments comments_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.comments
    ADD CONSTRAINT comments_pkey PRIMARY KEY (cluster, key);


--
-- Name: deliveries deliveries_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.deliveries
    ADD CONSTRAINT deliveries_pkey PRIMARY KEY (cluster, notice, channel);


--
-- Name: episodes episodes_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.episodes
    ADD CONSTRAINT episodes_pkey PRIMARY KEY (cluster, fingerprint, starts_at);


--
-- Name: journal journal_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.journal
    ADD CONSTRAINT journal_pkey PRIMARY KEY (cluster, seq);


--
-- Name: leases leases_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leases
    ADD CONSTRAINT leases_pkey PRIMARY KEY (cluster);


--
-- Name: measured measured_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.measured
    ADD CONSTRAINT measured_pkey PRIMARY KEY (cluster, task);


--
-- Name: meta meta_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.meta
    ADD CONSTRAINT meta_pkey PRIMARY KEY (cluster, key);


--
-- Name: notices notices_cluster_seq_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.notices
    ADD CONSTRAINT notices_cluster_seq_key UNIQUE (cluster, seq);


--
-- Name: notices notices_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.notices
    ADD CONSTRAINT notices_pkey PRIMARY KEY (cluster, id);


--
-- Name: places places_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.places
    ADD CONSTRAINT places_pkey PRIMARY KEY (budget, cluster, node);


--
-- Name: poison poison_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.poison
    ADD CONSTRAINT poison_pkey PRIMARY KEY (cluster, id);


--
-- Name: records records_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.records
    ADD CONSTRAINT records_pkey PRIMARY KEY (cluster, kind, key);


--
-- Name: requests requests_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.requests
    ADD CONSTRAINT requests_pkey PRIMARY KEY (cluster, id);


--
-- Name: schema schema_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.schema
    ADD CONSTRAINT schema_pkey PRIMARY KEY (one);


--
-- Name: steps steps_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.steps
    ADD CONSTRAINT steps_pkey PRIMARY KEY (cluster, id);


--
-- Name: work_orders work_orders_cluster_key_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.work_orders
    ADD CONSTRAINT work_orders_cluster_key_key UNIQUE (cluster, key);


--
-- Name: work_orders work_orders_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.work_orders
    ADD CONSTRAINT work_orders_pkey PRIMARY KEY (cluster, number);


--
-- Name: cases_by_closing; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX cases_by_closing ON public.cases USING btree (cluster, closed_at);


--
-- Name: deliveries_owed; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX deliveries_owed ON public.deliveries USING btree (cluster, done, notice);


--
-- Name: episodes_by_end; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX episodes_by_end ON public.episodes USING btree (cluster, ends_at);


--
-- Name: journal_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX journal_by_case ON public.journal USING btree (cluster, case_id, seq);


--
-- Name: measured_by_end; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX measured_by_end ON public.measured USING btree (cluster, ended);


--
-- Name: notices_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX notices_by_case ON public.notices USING btree (cluster, case_id);


--
-- Name: notices_by_time; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX notices_by_time ON public.notices USING btree (cluster, at);


--
-- Name: records_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX records_by_case ON public.records USING btree (cluster, case_id, kind, key);


--
-- Name: records_pending; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX records_pending ON public.records USING btree (cluster, kind, pending, key);


--
-- Name: requests_by_answer; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX requests_by_answer ON public.requests USING btree (cluster, replied_at);


--
-- Name: steps_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX steps_by_case ON public.steps USING btree (cluster, case_id);


--
-- Name: work_orders_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX work_orders_by_case ON public.work_orders USING btree (cluster, case_id, number);


--
-- Name: comments comments_cluster_number_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.comments
    ADD CONSTRAINT comments_cluster_number_fkey FOREIGN KEY (cluster, number) REFERENCES public.work_orders(cluster, number);


--
-- Name: deliveries deliveries_cluster_notice_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.deliveries
    ADD CONSTRAINT deliveries_cluster_notice_fkey FOREIGN KEY (cluster, notice) REFERENCES public.notices(cluster, id);


--
-- Name: steps steps_cluster_case_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.steps
    ADD CONSTRAINT steps_cluster_case_id_fkey FOREIGN KEY (cluster, case_id) REFERENCES public.cases(cluster, id);


--
-- PostgreSQL database dump complete
--


