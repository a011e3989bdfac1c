-- A node's database of schema 13: that of schema_12.sql, as commit 7b90d9b5 upgraded it, with a partner, a driver's
-- contract, authorizations and bills there, and a guest's card.
BEGIN TRANSACTION;
CREATE TABLE alert (
	id VARCHAR NOT NULL, 
	kind VARCHAR NOT NULL, 
	subject VARCHAR NOT NULL, 
	since_ms BIGINT NOT NULL, 
	details TEXT NOT NULL, 
	told TEXT NOT NULL, 
	closed_ms BIGINT, 
	PRIMARY KEY (id)
);
INSERT INTO "alert" VALUES('server1.a1798329826964-1','fault','server1.centro-02',1798329826964,'{"station_id":"CP1","point_name":"Centro","site_id":null,"last_seen_ms":null,"fault":"station: GroundFailure","reports":null,"energy_wh":null,"free_bytes":null,"total_bytes":null}','[]',NULL);
CREATE TABLE allotment (
	id VARCHAR NOT NULL, 
	station_id VARCHAR, 
	default_w INTEGER, 
	disobeys BOOLEAN NOT NULL, 
	number BIGINT NOT NULL, 
	grants TEXT NOT NULL, 
	wiring VARCHAR, 
	is_cleared BOOLEAN NOT NULL, traits TEXT, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID

;
INSERT INTO "allotment" VALUES('server1.centro-01','CP1',NULL,0,0,'[]','CP1/1/3x230V',0,NULL);
CREATE TABLE archived_readings (
	id VARCHAR NOT NULL, 
	file VARCHAR NOT NULL, 
	count INTEGER NOT NULL, 
	curve TEXT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE TABLE bill (
	id VARCHAR NOT NULL, 
	number INTEGER NOT NULL, 
	kind VARCHAR NOT NULL, 
	cause VARCHAR NOT NULL, 
	session_id VARCHAR, 
	reservation_id VARCHAR, 
	point_id VARCHAR NOT NULL, 
	site_id VARCHAR, 
	driver_id VARCHAR NOT NULL, 
	id_tag VARCHAR, 
	tariff_id VARCHAR, 
	price_per_kwh_minor BIGINT NOT NULL, 
	time_zone VARCHAR, 
	currency VARCHAR NOT NULL, 
	started_ms BIGINT NOT NULL, 
	ended_ms BIGINT NOT NULL, 
	issued_ms BIGINT NOT NULL, 
	energy_wh BIGINT NOT NULL, 
	excl_minor BIGINT NOT NULL, 
	incl_minor BIGINT NOT NULL, 
	credits VARCHAR, 
	replaces VARCHAR, 
	issued_by VARCHAR, 
	reason VARCHAR, 
	periods TEXT NOT NULL, 
	lines TEXT NOT NULL, 
	taxes TEXT NOT NULL, 
	place TEXT NOT NULL, 
	corrections TEXT, 
	has_net_prices BOOLEAN NOT NULL, 
	session_seq BIGINT, folded_driver VARCHAR, company_address VARCHAR, tax_number VARCHAR, 
	PRIMARY KEY (number)
);
INSERT INTO "bill" VALUES('server1.b1',1,'bill','session','server1.praia-01.s4-3','server1.praia-01.r4-2','server1.praia-01',NULL,'eva',NULL,'server1.city.v1',189,NULL,'BRL',1798317478764,1798317478772,1798317478773,0,0,0,NULL,NULL,NULL,NULL,'[{"start_s":1798317478,"duration_s":0,"state":"charging","energy_wh":0,"power_w":null,"current_a":null}]','[]','[]','{"name":"Praia","address":"Rua da Praia 7","lat":-8.1,"lon":-34.9,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":null}',NULL,0,4,'eva',NULL,NULL);
CREATE TABLE bill_due (
	id VARCHAR NOT NULL, 
	due_ms BIGINT NOT NULL, 
	awaits_station BOOLEAN NOT NULL, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID

;
INSERT INTO "bill_due" VALUES('server1.centro-01.s1-6',1798453023749,1);
CREATE TABLE card (
	id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	expires_ms BIGINT, 
	parent VARCHAR, 
	is_app BOOLEAN NOT NULL, 
	created_ms BIGINT NOT NULL, 
	is_deleted BOOLEAN, 
	deletions TEXT, 
	concurrent BOOLEAN, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID

;
INSERT INTO "card" VALUES('04A7B1C9','iolanda','ACCEPTED',NULL,NULL,0,1798539631808,0,'[]',0);
INSERT INTO "card" VALUES('BLOCKED','ivo','BLOCKED',NULL,NULL,0,1798278244697,0,'[]',0);
INSERT INTO "card" VALUES('EXPIRED','eva','EXPIRED',1000,NULL,0,1798278244681,1,'[{"at_ms":1798329826437,"driver_id":"eva"}]',0);
INSERT INTO "card" VALUES('FREEVEND','guests','ACCEPTED',NULL,NULL,0,1798278244810,0,'[]',1);
INSERT INTO "card" VALUES('TAG1','ana','ACCEPTED',NULL,'Family',0,1798278244669,0,'[]',0);
INSERT INTO "card" VALUES('TAG2','rui','ACCEPTED',NULL,'Family',0,1798278244676,0,'[]',0);
CREATE TABLE card_withdrawal (
	id VARCHAR NOT NULL, 
	number BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "card_withdrawal" VALUES('BLOCKED',1);
INSERT INTO "card_withdrawal" VALUES('EXPIRED',2);
INSERT INTO "card_withdrawal" VALUES('04FE',3);
CREATE TABLE charging_point (
	id VARCHAR NOT NULL, 
	name VARCHAR NOT NULL, 
	lat FLOAT, 
	lon FLOAT, 
	address VARCHAR, 
	max_power_w INTEGER NOT NULL, 
	connector VARCHAR, 
	connector_label VARCHAR, 
	price_per_kwh_minor INTEGER NOT NULL, 
	currency VARCHAR NOT NULL, 
	terms TEXT NOT NULL, 
	maintenance BOOLEAN NOT NULL, 
	fault VARCHAR, 
	file_digest VARCHAR, 
	changed_ms BIGINT NOT NULL, 
	updated_ms BIGINT NOT NULL, 
	epoch BIGINT NOT NULL, 
	seq BIGINT NOT NULL, 
	time_zone VARCHAR, station_state VARCHAR, tariff VARCHAR, tariff_id VARCHAR, own_price_minor INTEGER, retired_ms BIGINT, company VARCHAR, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID

;
INSERT INTO "charging_point" VALUES('server1.centro-01','Centro',NULL,NULL,NULL,22000,NULL,NULL,1000,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,NULL,1798329826344,1798366623748,6,12,NULL,NULL,NULL,NULL,NULL,NULL,'Volt Recife');
INSERT INTO "charging_point" VALUES('server1.centro-02','Centro',NULL,NULL,NULL,22000,NULL,NULL,1000,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,'station: GroundFailure',NULL,1798329826452,1798329826452,5,3,NULL,NULL,NULL,NULL,NULL,NULL,'Volt Recife');
INSERT INTO "charging_point" VALUES('server1.praia-01','Praia',-8.1,-34.9,'Rua da Praia 7',22000,'IEC_62196_T2',NULL,189,'BRL','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,NULL,1798329826344,1798329826956,5,6,NULL,NULL,'city','server1.city.v1',189,NULL,'Volt Recife');
CREATE TABLE company (
	id VARCHAR NOT NULL, 
	name VARCHAR, 
	file_name VARCHAR, address VARCHAR, tax_number VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "company" VALUES('server1','Volt Recife',NULL,NULL,NULL);
CREATE TABLE contract (
	id VARCHAR NOT NULL, 
	partner VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	secret VARCHAR NOT NULL, 
	created_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "contract" VALUES('CLV54746J4I4K2UIVSIB@server1','server2','iolanda','ca19db03d96b1de07bed7cdd6e54e05b',1798539631828);
CREATE TABLE driver_group (
	id VARCHAR NOT NULL, 
	name VARCHAR NOT NULL, 
	version INTEGER NOT NULL, 
	drivers TEXT, 
	created_ms BIGINT NOT NULL, 
	created_by VARCHAR, 
	file_digest VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "driver_group" VALUES('server1.staff.v1','staff',1,'["ana"]',1798317478733,NULL,NULL);
CREATE TABLE driver_notice (
	id VARCHAR NOT NULL, 
	subject VARCHAR NOT NULL, 
	is_blocked BOOLEAN NOT NULL, 
	at_ms BIGINT NOT NULL, 
	nodes TEXT NOT NULL, 
	text VARCHAR NOT NULL, 
	driver_id VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "driver_notice" VALUES('driver:de92b442b047a1ddacae9e7765b22ac4','driver:de92b442b047a1ddacae9e7765b22ac4',1,1798366624555,'[]','{"subject":"driver:de92b442b047a1ddacae9e7765b22ac4","is_blocked":true,"at_ms":1798366624555}','olavo');
INSERT INTO "driver_notice" VALUES('erasure:283bb9deef02e6843abfb538efa1eca7','erasure:283bb9deef02e6843abfb538efa1eca7',0,1798366624640,'[]','{"subject":"erasure:283bb9deef02e6843abfb538efa1eca7","is_blocked":false,"at_ms":1798366624640,"cards":["fc07744eda594e6a"]}',NULL);
CREATE TABLE erasure (
	id VARCHAR NOT NULL, 
	until_ms BIGINT NOT NULL, 
	card_digests TEXT NOT NULL, 
	secret VARCHAR, 
	name VARCHAR, 
	cards TEXT NOT NULL, 
	done_ms BIGINT, 
	PRIMARY KEY (id)
);
INSERT INTO "erasure" VALUES('erasure:283bb9deef02e6843abfb538efa1eca7 1798366624640',1798366684640,'["fc07744eda594e6a"]',NULL,NULL,'[]',NULL);
CREATE TABLE guest_card (
	id VARCHAR NOT NULL, 
	contract_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	vouched_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "guest_card" VALUES('04B2D3E5','CQ7M2K5TXW3ZR6HNDA4F@server2','ACCEPTED',1798539632377);
CREATE TABLE idempotency_key (
	id INTEGER NOT NULL, 
	"key" VARCHAR NOT NULL, 
	fingerprint VARCHAR NOT NULL, 
	status INTEGER NOT NULL, 
	body TEXT NOT NULL, 
	location VARCHAR, 
	epoch BIGINT, 
	seq BIGINT, 
	created_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "idempotency_key" VALUES(1,'key-1','Reserve server1.praia-01 {"driver_id":"ana","start_ms":1798416226954,"end_ms":1798418026954}',201,'{"id":"server1.praia-01.r5-6","point_id":"server1.praia-01","driver_id":"ana","status":"RESERVED","start_ms":1798416226954,"end_ms":1798418026954,"released_ms":null,"trip_id":null,"price_per_kwh_minor":189,"currency":"BRL","open_ended":false,"reason":null,"created_ms":1798329826956,"tariff_id":"server1.city.v1","time_zone":null,"witness":[5,6],"no_show_ms":1798417126954,"cancel_until_ms":1798417126954,"point_status":null}','/v1/reservations/server1.praia-01.r5-6',5,6,1798329826956);
CREATE TABLE invitation (
	id VARCHAR NOT NULL, 
	role VARCHAR NOT NULL, 
	holder VARCHAR NOT NULL, 
	grants VARCHAR, 
	created_ms BIGINT NOT NULL, 
	created_by VARCHAR, 
	use_by_ms BIGINT NOT NULL, 
	expires_ms BIGINT NOT NULL, 
	used_ms BIGINT, 
	device VARCHAR, 
	attempt VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "invitation" VALUES('8a9bbcb14c9c427fc4fe11a9d1ee36a0','driver','ana',NULL,1798329826361,NULL,1798934626361,1813881826000,NULL,NULL,NULL);
CREATE TABLE journal (
	ver INTEGER NOT NULL, 
	node VARCHAR NOT NULL, 
	epoch BIGINT NOT NULL, 
	point_id VARCHAR NOT NULL, 
	point_seq BIGINT NOT NULL, 
	type VARCHAR NOT NULL, 
	at_ms BIGINT NOT NULL, 
	data TEXT NOT NULL, 
	PRIMARY KEY (ver)
);
INSERT INTO "journal" VALUES(1,'server1',1,'server1.centro-01',1,'point.created',1798278244641,'{"spec":{"name":"Centro","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":null,"price_per_kwh_minor":1000,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null,"time_zone":null}}');
INSERT INTO "journal" VALUES(2,'server1',1,'server1.centro-02',1,'point.created',1798278244641,'{"spec":{"name":"Centro","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":null,"price_per_kwh_minor":1000,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null,"time_zone":null}}');
INSERT INTO "journal" VALUES(3,'server1',1,'server1.centro-01',2,'reservation.reserved',1798278244854,'{"reservation_id":"server1.centro-01.r1-2","driver_id":"ana","start_ms":1798278244854,"end_ms":1798285444854,"price_per_kwh_minor":1000,"currency":"BRL","created_ms":1798278244854,"open_ended":true}');
INSERT INTO "journal" VALUES(4,'server1',1,'server1.centro-01',3,'session.started',1798278244854,'{"session_id":"server1.centro-01.s1-3","reservation_id":"server1.centro-01.r1-2","driver_id":"ana","start_ms":1798278244854,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":1000,"currency":"BRL","station_id":"CP1","transaction_id":"494572438","id_tag":"TAG1","meter_start_wh":1000,"began_ms":1798272844000}');
INSERT INTO "journal" VALUES(5,'server1',1,'server1.centro-01',4,'session.stopped',1798278244865,'{"session_id":"server1.centro-01.s1-3","reservation_id":"server1.centro-01.r1-2","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1798278244865,"energy_wh":6000,"cost_minor":6000,"reason":"driver","implausible_wh":null,"metered_ms":1798274644000,"meter_stop_wh":7000,"meter_peak_wh":null,"stop_reason":"Local","stopped_ms":1798274644000}');
INSERT INTO "journal" VALUES(6,'server1',1,'server1.centro-01',5,'reservation.reserved',1798278244879,'{"reservation_id":"server1.centro-01.r1-5","driver_id":"rui","start_ms":1798278244879,"end_ms":1798285444879,"price_per_kwh_minor":1000,"currency":"BRL","created_ms":1798278244879,"open_ended":true}');
INSERT INTO "journal" VALUES(7,'server1',1,'server1.centro-01',6,'session.started',1798278244879,'{"session_id":"server1.centro-01.s1-6","reservation_id":"server1.centro-01.r1-5","driver_id":"rui","start_ms":1798278244879,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":1000,"currency":"BRL","station_id":"CP1","transaction_id":"1492054592","id_tag":"TAG2","meter_start_wh":7000,"began_ms":1798276444000}');
INSERT INTO "journal" VALUES(8,'server1',1,'server1.centro-01',7,'session.metered',1798278244893,'{"session_id":"server1.centro-01.s1-6","energy_wh":2000,"metered_ms":1798277644000,"cost_minor":2000,"implausible_wh":null,"meter_stop_wh":9000,"meter_peak_wh":null}');
INSERT INTO "journal" VALUES(9,'server1',4,'server1.centro-01',8,'reservation.extended',1798317478716,'{"reservation_id":"server1.centro-01.r1-5","end_ms":1798317844879}');
INSERT INTO "journal" VALUES(10,'server1',4,'server1.praia-01',1,'point.created',1798317478756,'{"spec":{"name":"Praia","location":{"lat":-8.1,"lon":-34.9,"address":"Rua da Praia 7"},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":189,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":"city","tariff_id":"server1.city.v1","own_price_minor":189}}');
INSERT INTO "journal" VALUES(11,'server1',4,'server1.praia-01',2,'reservation.reserved',1798317478764,'{"reservation_id":"server1.praia-01.r4-2","driver_id":"eva","start_ms":1798317478764,"end_ms":1798324678764,"price_per_kwh_minor":189,"currency":"BRL","created_ms":1798317478764,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.city.v1","time_zone":null}');
INSERT INTO "journal" VALUES(12,'server1',4,'server1.praia-01',3,'session.started',1798317478764,'{"session_id":"server1.praia-01.s4-3","reservation_id":"server1.praia-01.r4-2","driver_id":"eva","start_ms":1798317478764,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":189,"currency":"BRL","station_id":null,"transaction_id":null,"id_tag":null,"meter_start_wh":null,"began_ms":null,"start_key":null,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.city.v1","time_zone":null}');
INSERT INTO "journal" VALUES(13,'server1',4,'server1.praia-01',4,'session.stopped',1798317478772,'{"session_id":"server1.praia-01.s4-3","reservation_id":"server1.praia-01.r4-2","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1798317478772,"energy_wh":0,"cost_minor":0,"reason":"driver","implausible_wh":100,"metered_ms":1798317478772,"meter_stop_wh":null,"meter_peak_wh":null,"stop_reason":null,"stopped_ms":null,"curve":[],"tariff_id":"server1.city.v1"}');
INSERT INTO "journal" VALUES(14,'server1',5,'server1.centro-01',9,'reservation.extended',1798329826327,'{"reservation_id":"server1.centro-01.r1-5","end_ms":1798329844879}');
INSERT INTO "journal" VALUES(15,'server1',5,'server1.centro-01',10,'point.changed',1798329826344,'{"spec":{"name":"Centro","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":null,"price_per_kwh_minor":1000,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Volt Recife"},"maintenance":false,"fault":null}');
INSERT INTO "journal" VALUES(16,'server1',5,'server1.centro-02',2,'point.changed',1798329826344,'{"spec":{"name":"Centro","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":null,"price_per_kwh_minor":1000,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Volt Recife"},"maintenance":false,"fault":null}');
INSERT INTO "journal" VALUES(17,'server1',5,'server1.praia-01',5,'point.changed',1798329826344,'{"spec":{"name":"Praia","location":{"lat":-8.1,"lon":-34.9,"address":"Rua da Praia 7"},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":189,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":"city","tariff_id":"server1.city.v1","own_price_minor":189,"retired_ms":null,"company":"Volt Recife"},"maintenance":false,"fault":null}');
INSERT INTO "journal" VALUES(18,'server1',5,'server1.centro-02',3,'point.changed',1798329826452,'{"spec":{"name":"Centro","location":{"lat":null,"lon":null,"address":null},"max_power_w":22000,"connector":null,"price_per_kwh_minor":1000,"currency":"BRL","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":null,"time_zone":null,"tariff":null,"tariff_id":null,"own_price_minor":null,"retired_ms":null,"company":"Volt Recife"},"maintenance":false,"fault":"station: GroundFailure"}');
INSERT INTO "journal" VALUES(19,'server1',5,'server1.praia-01',6,'reservation.reserved',1798329826956,'{"reservation_id":"server1.praia-01.r5-6","driver_id":"ana","start_ms":1798416226954,"end_ms":1798418026954,"price_per_kwh_minor":189,"currency":"BRL","created_ms":1798329826956,"open_ended":false,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.city.v1","time_zone":null}');
INSERT INTO "journal" VALUES(20,'server1',6,'server1.centro-01',11,'reservation.extended',1798366623748,'{"reservation_id":"server1.centro-01.r1-5","end_ms":1798364644879}');
INSERT INTO "journal" VALUES(21,'server1',6,'server1.centro-01',12,'session.stopped',1798366623748,'{"session_id":"server1.centro-01.s1-6","reservation_id":"server1.centro-01.r1-5","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1798364644879,"energy_wh":2000,"cost_minor":2000,"reason":"window-over","implausible_wh":null,"metered_ms":1798277644000,"meter_stop_wh":9000,"meter_peak_wh":null,"stop_reason":null,"stopped_ms":null,"curve":[],"tariff_id":null}');
CREATE TABLE node (
	id VARCHAR NOT NULL, 
	schema_version INTEGER NOT NULL, 
	epoch BIGINT NOT NULL, 
	ver BIGINT NOT NULL, 
	created_ms BIGINT NOT NULL, 
	started_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "node" VALUES('server1',13,8,21,1798278244144,1798539618160);
CREATE TABLE node_run (
	id INTEGER NOT NULL, 
	started_ms BIGINT NOT NULL, 
	alive_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "node_run" VALUES(5,1798329825780,1798329826973);
INSERT INTO "node_run" VALUES(6,1798366622853,1798366629667);
CREATE TABLE old_charge (
	ended_ms BIGINT NOT NULL, 
	id VARCHAR NOT NULL, 
	point_id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	folded_driver VARCHAR NOT NULL, 
	id_tag VARCHAR, 
	started_ms BIGINT NOT NULL, 
	energy_wh BIGINT NOT NULL, 
	cost_minor BIGINT NOT NULL, 
	currency VARCHAR NOT NULL, 
	PRIMARY KEY (ended_ms, id)
)
 WITHOUT ROWID

;
INSERT INTO "old_charge" VALUES(1798274644000,'server1.centro-01.s1-3','server1.centro-01','ana','ana','TAG1',1798272844000,6000,6000,'BRL');
CREATE TABLE partner (
	id VARCHAR NOT NULL, 
	own TEXT, 
	theirs TEXT, 
	sent BIGINT NOT NULL, 
	sent_key VARCHAR NOT NULL, 
	sent_month VARCHAR NOT NULL, 
	received BIGINT NOT NULL, 
	received_key VARCHAR NOT NULL, 
	received_month VARCHAR NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "partner" VALUES('server2','{"accept_drivers":true,"send_drivers":true,"offline_cards_s":0,"time_zone":"UTC","company":null,"nodes":["server1"]}','{"accept_drivers":true,"send_drivers":true,"offline_cards_s":0,"time_zone":"UTC","company":null,"nodes":["server2"]}',0,'','2026-12',2,'server2.b2 1798539632414','2026-12');
CREATE TABLE partner_authorization (
	id VARCHAR NOT NULL, 
	contract_id VARCHAR NOT NULL, 
	point_id VARCHAR, 
	until_ms BIGINT NOT NULL, 
	"key" VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "partner_authorization" VALUES('server2.norte.r1-2','CLV54746J4I4K2UIVSIB@server1','server2.norte',1798629631000,'0dcac6589c5a799f5842be3a2f43e569');
INSERT INTO "partner_authorization" VALUES('CLV54746J4I4K2UIVSIB@server1','CLV54746J4I4K2UIVSIB@server1',NULL,1798539632366,NULL);
CREATE TABLE partner_bill (
	id VARCHAR NOT NULL, 
	partner VARCHAR NOT NULL, 
	is_payable BOOLEAN NOT NULL, 
	sequence BIGINT NOT NULL, 
	month VARCHAR NOT NULL, 
	bill_id VARCHAR NOT NULL, 
	contract_id VARCHAR NOT NULL, 
	point_id VARCHAR NOT NULL, 
	booking_id VARCHAR, 
	credits VARCHAR, 
	currency VARCHAR NOT NULL, 
	incl_minor BIGINT NOT NULL, 
	document TEXT, 
	tariff TEXT, 
	spent VARCHAR, 
	is_refused BOOLEAN NOT NULL, 
	dispute VARCHAR, 
	is_told BOOLEAN NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "partner_bill" VALUES('server2.b1 1798539632269','server2',1,1,'2026-12','server2.b1','CLV54746J4I4K2UIVSIB@server1','server2.norte','server2.norte.s1-6',NULL,'BRL',1659,'{"id":"server2.b1","number":1,"kind":"bill","cause":"session","session_id":"server2.norte.s1-6","reservation_id":"server2.norte.r1-5","point_id":"server2.norte","site_id":null,"driver_id":"CLV54746J4I4K2UIVSIB@server1","id_tag":null,"tariff_id":null,"price_per_kwh_minor":237,"time_zone":null,"currency":"BRL","started_ms":1798534232000,"ended_ms":1798536032000,"issued_ms":1798539632269,"energy_wh":7000,"excl_minor":1659,"incl_minor":1659,"credits":null,"replaces":null,"issued_by":null,"reason":null,"periods":[{"start_s":1798534232,"duration_s":1800,"state":"charging","energy_wh":7000,"power_w":null,"current_a":null}],"lines":[{"kind":"energy","volume":7000,"quantity":"7","unit":"kWh","unit_price":"2.37","tax_percent":null,"excl_minor":1659,"incl_minor":1659,"from_s":1798534232,"until_s":1798536032,"step_surplus":"0"}],"taxes":[],"place":{"name":"norte","address":null,"lat":null,"lon":null,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"BOX1","company":null},"corrections":null,"has_net_prices":false,"session_seq":7,"company_address":null,"tax_number":null}','null','CLV54746J4I4K2UIVSIB@server1',0,NULL,1);
INSERT INTO "partner_bill" VALUES('server2.b2 1798539632414','server2',1,2,'2026-12','server2.b2','CLV54746J4I4K2UIVSIB@server1','server2.norte','server2.norte.s1-9',NULL,'BRL',711,'{"id":"server2.b2","number":2,"kind":"bill","cause":"session","session_id":"server2.norte.s1-9","reservation_id":"server2.norte.r1-8","point_id":"server2.norte","site_id":null,"driver_id":"CLV54746J4I4K2UIVSIB@server1","id_tag":null,"tariff_id":null,"price_per_kwh_minor":237,"time_zone":null,"currency":"BRL","started_ms":1798537232000,"ended_ms":1798539032000,"issued_ms":1798539632414,"energy_wh":3000,"excl_minor":711,"incl_minor":711,"credits":null,"replaces":null,"issued_by":null,"reason":null,"periods":[{"start_s":1798537232,"duration_s":1800,"state":"charging","energy_wh":3000,"power_w":null,"current_a":null}],"lines":[{"kind":"energy","volume":3000,"quantity":"3","unit":"kWh","unit_price":"2.37","tax_percent":null,"excl_minor":711,"incl_minor":711,"from_s":1798537232,"until_s":1798539032,"step_surplus":"0"}],"taxes":[],"place":{"name":"norte","address":null,"lat":null,"lon":null,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"BOX1","company":null},"corrections":null,"has_net_prices":false,"session_seq":10,"company_address":null,"tax_number":null}','null','CLV54746J4I4K2UIVSIB@server1',0,'The cable was locked',1);
CREATE TABLE reading (
	session_id VARCHAR NOT NULL, 
	at_ms BIGINT NOT NULL, 
	register_wh BIGINT, 
	power_w INTEGER, 
	current_ma INTEGER, 
	soc INTEGER, 
	PRIMARY KEY (session_id, at_ms)
)
 WITHOUT ROWID

;
INSERT INTO "reading" VALUES('server1.praia-01.s4-3',1798317478772,100,NULL,NULL,NULL);
CREATE TABLE reservation (
	id VARCHAR NOT NULL, 
	point_id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	start_ms BIGINT NOT NULL, 
	end_ms BIGINT NOT NULL, 
	released_ms BIGINT, 
	trip_id VARCHAR, 
	trip_stop INTEGER, 
	trip_points TEXT, 
	idempotency_key VARCHAR, 
	price_per_kwh_minor INTEGER NOT NULL, 
	currency VARCHAR NOT NULL, 
	extended BOOLEAN NOT NULL, 
	reason VARCHAR, 
	created_ms BIGINT NOT NULL, 
	epoch BIGINT NOT NULL, 
	seq BIGINT NOT NULL, 
	open_ended BOOLEAN, departure_ms BIGINT, wanted_wh BIGINT, tariff_id VARCHAR, time_zone VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "reservation" VALUES('server1.centro-01.r1-2','server1.centro-01','ana','FULFILLED',1798278244854,1798285444854,1798278244865,NULL,NULL,NULL,NULL,1000,'BRL',0,'driver',1798278244854,1,4,1,NULL,NULL,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.centro-01.r1-5','server1.centro-01','rui','FULFILLED',1798278244879,1798364644879,1798364644879,NULL,NULL,NULL,NULL,1000,'BRL',1,'window-over',1798278244879,6,12,1,NULL,NULL,NULL,NULL);
INSERT INTO "reservation" VALUES('server1.praia-01.r4-2','server1.praia-01','eva','FULFILLED',1798317478764,1798324678764,1798317478772,NULL,NULL,NULL,NULL,189,'BRL',0,'driver',1798317478764,4,4,1,NULL,NULL,'server1.city.v1',NULL);
INSERT INTO "reservation" VALUES('server1.praia-01.r5-6','server1.praia-01','ana','RESERVED',1798416226954,1798418026954,NULL,NULL,NULL,NULL,'key-1',189,'BRL',0,NULL,1798329826956,5,6,0,NULL,NULL,'server1.city.v1',NULL);
CREATE TABLE retention (
	id VARCHAR NOT NULL, 
	removed_ver BIGINT NOT NULL, 
	archived_ver BIGINT NOT NULL, 
	file VARCHAR NOT NULL, 
	until_ms BIGINT NOT NULL, 
	station_event_id BIGINT NOT NULL, 
	clock_ms BIGINT NOT NULL, 
	jumped_ms BIGINT, 
	PRIMARY KEY (id)
);
CREATE TABLE session (
	id VARCHAR NOT NULL, 
	point_id VARCHAR NOT NULL, 
	reservation_id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	started_ms BIGINT NOT NULL, 
	ended_ms BIGINT, 
	energy_wh BIGINT NOT NULL, 
	cost_minor BIGINT NOT NULL, 
	price_per_kwh_minor INTEGER NOT NULL, 
	currency VARCHAR NOT NULL, 
	max_power_w INTEGER NOT NULL, 
	max_energy_wh BIGINT, 
	metered_ms BIGINT, 
	reason VARCHAR, 
	epoch BIGINT NOT NULL, 
	seq BIGINT NOT NULL, 
	implausible_wh BIGINT, 
	station_id VARCHAR, 
	transaction_id VARCHAR, 
	id_tag VARCHAR, 
	stop_reason VARCHAR, 
	meter_start_wh BIGINT, 
	meter_stop_wh BIGINT, 
	meter_peak_wh BIGINT, start_key VARCHAR, departure_ms BIGINT, wanted_wh BIGINT, tariff_id VARCHAR, time_zone VARCHAR, idle_since_ms BIGINT, idle_fee_from_ms BIGINT, reserved_ms BIGINT, curve TEXT, states TEXT, lag_ms BIGINT, is_lag_steady BOOLEAN, 
	PRIMARY KEY (id)
);
INSERT INTO "session" VALUES('server1.centro-01.s1-3','server1.centro-01','server1.centro-01.r1-2','ana','COMPLETED',1798272844000,1798274644000,6000,6000,1000,'BRL',22000,NULL,1798274644000,'driver',1,4,NULL,'CP1','494572438','TAG1','Local',1000,7000,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "session" VALUES('server1.centro-01.s1-6','server1.centro-01','server1.centro-01.r1-5','rui','COMPLETED',1798276444000,1798364644879,2000,2000,1000,'BRL',22000,NULL,1798277644000,'window-over',6,12,NULL,'CP1','1492054592','TAG2',NULL,7000,9000,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "session" VALUES('server1.praia-01.s4-3','server1.praia-01','server1.praia-01.r4-2','eva','COMPLETED',1798317478764,1798317478772,0,0,189,'BRL',22000,NULL,1798317478772,'driver',4,4,100,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'server1.city.v1',NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
CREATE TABLE signed_value (
	session_id VARCHAR NOT NULL, 
	digest VARCHAR NOT NULL, 
	at_ms BIGINT NOT NULL, 
	context VARCHAR, 
	data VARCHAR NOT NULL, 
	station_key VARCHAR, 
	operator_keys VARCHAR, 
	PRIMARY KEY (session_id, digest)
);
CREATE TABLE site (
	id VARCHAR NOT NULL, 
	name VARCHAR NOT NULL, 
	time_zone VARCHAR, 
	voltage_v INTEGER NOT NULL, 
	limit_w BIGINT, 
	limit_a FLOAT, 
	circuits TEXT NOT NULL, 
	points TEXT NOT NULL, 
	scheduler VARCHAR NOT NULL, 
	period_s INTEGER NOT NULL, 
	min_power_w INTEGER, 
	schedule TEXT NOT NULL, 
	load TEXT NOT NULL, 
	solar TEXT NOT NULL, 
	meter TEXT, 
	prices TEXT NOT NULL, 
	grid_limits TEXT NOT NULL, 
	file_digest VARCHAR, tariff VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "site" VALUES('server1.depot','Depot',NULL,230,50000,NULL,'[]','[{"point_id":"server1.centro-01","circuit":null,"phases":["L1","L2","L3"],"reserved_w":0,"min_power_w":null}]','fair',60,NULL,'[]','[]','[]',NULL,'[]','[]',NULL,NULL);
CREATE TABLE station (
	id VARCHAR NOT NULL, 
	registration VARCHAR NOT NULL, 
	connectors TEXT NOT NULL, 
	protocol VARCHAR, 
	vendor VARCHAR, 
	model VARCHAR, 
	serial VARCHAR, 
	firmware VARCHAR, 
	password_hash VARCHAR, 
	next_password_hash VARCHAR, 
	last_seen_ms BIGINT, 
	created_ms BIGINT NOT NULL, 
	certificate_name VARCHAR, 
	pending TEXT, 
	inoperative TEXT, 
	lenient BOOLEAN, unassigned TEXT, app_tags TEXT, meter_keys TEXT, withdrawal BIGINT, shown_after TEXT, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID

;
INSERT INTO "station" VALUES('CP1','ACCEPTED','[{"connector":1,"point_id":"server1.centro-01"},{"connector":2,"point_id":"server1.centro-02"}]','ocpp1.6','Acme','M1',NULL,NULL,NULL,NULL,1798329826972,1798278244658,NULL,'[]','[]',1,'[]','[]',NULL,0,NULL);
CREATE TABLE station_event (
	id INTEGER NOT NULL, 
	station_id VARCHAR NOT NULL, 
	kind VARCHAR NOT NULL, 
	code VARCHAR NOT NULL, 
	at_ms BIGINT NOT NULL, 
	last_ms BIGINT NOT NULL, 
	count BIGINT NOT NULL, 
	connector INTEGER, 
	id_tag VARCHAR, 
	detail VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "station_event" VALUES(21474836481,'CP1','connection','connected-after-start',1798329826440,1798329826440,1,NULL,NULL,NULL);
INSERT INTO "station_event" VALUES(21474836483,'CP1','boot','booted',1798329826450,1798329826450,1,NULL,NULL,'Acme, M1');
INSERT INTO "station_event" VALUES(21474836484,'CP1','fault','GroundFailure',1798329826453,1798329826453,1,2,NULL,NULL);
INSERT INTO "station_event" VALUES(21474836485,'CP1','connection','disconnected',1798329826972,1798329826972,1,NULL,NULL,NULL);
INSERT INTO "station_event" VALUES(21474836486,'CP1','command','ClearChargingProfile',1798329826972,1798329826972,1,NULL,NULL,'the connection was lost');
CREATE TABLE station_online (
	id INTEGER NOT NULL, 
	station_id VARCHAR NOT NULL, 
	epoch BIGINT NOT NULL, 
	from_ms BIGINT NOT NULL, 
	resumed_ms BIGINT NOT NULL, 
	gaps_ms BIGINT NOT NULL, 
	to_ms BIGINT, 
	PRIMARY KEY (id)
);
INSERT INTO "station_online" VALUES(21474836482,'CP1',5,1798329826440,1798329826440,0,1798329826972);
CREATE TABLE tariff (
	id VARCHAR NOT NULL, 
	name VARCHAR NOT NULL, 
	version INTEGER NOT NULL, 
	definition TEXT, 
	groups TEXT NOT NULL, 
	short_form TEXT, 
	created_ms BIGINT NOT NULL, 
	created_by VARCHAR, 
	file_digest VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "tariff" VALUES('server1.city.v1','city',1,'{"currency":"BRL","tax_included":"YES","elements":[{"price_components":[{"type":"ENERGY","price":1.89,"step_size":1}]},{"price_components":[{"type":"PARKING_TIME","price":6,"step_size":1}]}],"idle":{"after_min":10}}','[]','{"currency": "BRL", "energy": 1.89, "idle": {"after_min": 10, "per_min": 0.1}}',1798317478739,NULL,NULL);
CREATE TABLE trip (
	id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	idempotency_key VARCHAR NOT NULL, 
	fingerprint VARCHAR NOT NULL, 
	wanted TEXT NOT NULL, 
	stops TEXT NOT NULL, 
	reason VARCHAR, 
	failed_stop INTEGER, 
	created_ms BIGINT NOT NULL, 
	decided_ms BIGINT, 
	settled BOOLEAN NOT NULL, 
	cancel_asked BOOLEAN NOT NULL, 
	outcomes TEXT NOT NULL, 
	epoch BIGINT NOT NULL, 
	seq BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE TABLE webhook_message (
	id VARCHAR NOT NULL, 
	number BIGINT NOT NULL, 
	receiver VARCHAR NOT NULL, 
	created_ms BIGINT NOT NULL, 
	body TEXT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE INDEX reservation_trip ON reservation (trip_id) WHERE trip_id IS NOT NULL;
CREATE INDEX reservation_driver ON reservation (driver_id, created_ms, id, status);
CREATE INDEX session_open ON session (point_id) WHERE station_id IS NOT NULL AND stop_reason IS NULL;
CREATE INDEX session_transaction ON session (station_id, transaction_id) WHERE station_id IS NOT NULL;
CREATE INDEX session_driver ON session (driver_id, started_ms, id, status);
CREATE INDEX trip_under_way ON trip (id) WHERE settled IS 0 OR cancel_asked IS 1;
CREATE INDEX trip_driver ON trip (driver_id, created_ms, id);
CREATE INDEX journal_settings ON journal (point_id, ver) WHERE type in ('point.created', 'point.changed');
CREATE UNIQUE INDEX idempotency_key_key ON idempotency_key ("key");
CREATE INDEX tariff_version ON tariff (name, version);
CREATE INDEX driver_group_version ON driver_group (name, version);
CREATE INDEX bill_issued ON bill (issued_ms, number, currency, kind, energy_wh, excl_minor, incl_minor);
CREATE INDEX bill_driver ON bill (driver_id, issued_ms);
CREATE INDEX bill_point ON bill (point_id, issued_ms);
CREATE INDEX bill_session ON bill (session_id);
CREATE INDEX bill_site ON bill (site_id, issued_ms, number, ended_ms, currency, kind, energy_wh, excl_minor, incl_minor) WHERE site_id IS NOT NULL;
CREATE INDEX bill_card ON bill (id_tag, issued_ms) WHERE id_tag IS NOT NULL;
CREATE UNIQUE INDEX bill_replaces ON bill (replaces) WHERE replaces IS NOT NULL;
CREATE INDEX invitation_expires ON invitation (expires_ms);
CREATE INDEX station_event_station ON station_event (station_id, kind, id);
CREATE INDEX station_event_kind ON station_event (kind, id);
CREATE INDEX station_online_station ON station_online (station_id, id);
CREATE UNIQUE INDEX old_charge_id ON old_charge (id);
CREATE INDEX bill_ended ON bill (ended_ms, number, currency, kind, energy_wh, excl_minor, incl_minor, site_id, folded_driver, started_ms);
CREATE INDEX session_not_completed ON session (id) WHERE status <> 'COMPLETED';
CREATE INDEX reservation_in_force ON reservation (created_ms) WHERE status in ('ACTIVE', 'PENDING', 'RESERVED');
CREATE INDEX session_ended ON session (ended_ms);
CREATE INDEX session_point ON session (point_id, started_ms, id);
CREATE INDEX partner_authorization_contract ON partner_authorization (contract_id, until_ms);
CREATE INDEX partner_bill_sequence ON partner_bill (partner, is_payable, sequence);
CREATE INDEX partner_bill_month ON partner_bill (partner, is_payable, month, sequence);
CREATE INDEX partner_bill_contract ON partner_bill (contract_id, point_id);
CREATE INDEX partner_bill_bill ON partner_bill (bill_id);
CREATE INDEX partner_bill_untold ON partner_bill (partner) WHERE not is_told;
COMMIT;
